import type { BasicCluster } from '../../support/cluster/TestCluster';
import { BrokerConnection } from '../../support/produce/BrokerConnection';
import { ByteWriter } from '../../support/produce/bytes';

/** For brokers without ZooKeeper. A topic or group is open to all until it gets its first ACL. */
export const WITH_ACLS = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
};

const LIMIT_MS = 90_000;
const CREATE_ACLS = { apiKey: 30, apiVersion: 1 };
const INCREMENTAL_ALTER_CONFIGS = { apiKey: 44, apiVersion: 0 };
const ALTER_CLIENT_QUOTAS = { apiKey: 49, apiVersion: 0 };
const OPERATIONS = { Read: 3, DescribeConfigs: 10 };
const [TOPIC, GROUP, LITERAL, ALLOW] = [2, 3, 3, 3];
const [GROUP_CONFIG, SET] = [32, 0];

/** Adds an ACL. Clients without a login are the user ANONYMOUS. */
export function allow(
  cluster: BasicCluster,
  user: string,
  operation: keyof typeof OPERATIONS,
  resource: { readonly topic: string } | { readonly group: string },
): Promise<void> {
  const body = new ByteWriter().int32(1);
  if ('topic' in resource) body.int8(TOPIC).string(resource.topic);
  else body.int8(GROUP).string(resource.group);
  body.int8(LITERAL).string(`User:${user}`).string('*').int8(OPERATIONS[operation]).int8(ALLOW);
  return change(cluster, CREATE_ACLS, body);
}

export function setGroupConfig(
  cluster: BasicCluster,
  group: string,
  name: string,
  value: string,
): Promise<void> {
  const body = new ByteWriter().int32(1).int8(GROUP_CONFIG).string(group);
  body.int32(1).string(name).int8(SET).string(value).int8(0); // not only to validate
  return change(cluster, INCREMENTAL_ALTER_CONFIGS, body);
}

export function setQuota(
  cluster: BasicCluster,
  clientId: string,
  name: string,
  value: number,
): Promise<void> {
  const double = Buffer.alloc(8);
  double.writeDoubleBE(value);
  const body = new ByteWriter().int32(1).int32(1).string('client-id').string(clientId);
  body.int32(1).string(name).raw(double).int8(0).int8(0); // neither to remove, nor only to validate
  return change(cluster, ALTER_CLIENT_QUOTAS, body);
}

async function change(
  { brokers: [broker] }: BasicCluster,
  api: typeof CREATE_ACLS,
  body: ByteWriter,
): Promise<void> {
  if (broker === undefined) throw new Error('The cluster has no broker');
  const connection = new BrokerConnection(broker, { timeoutMs: LIMIT_MS });
  try {
    const response = await connection.ask({ ...api, body: body.toBuffer(), read: (reader) => reader });
    response.int32(); // throttle time
    response.int32(); // one result
    const errorCode = response.int16();
    if (errorCode !== 0) throw new Error(`Request ${api.apiKey} has failed with error ${errorCode}`);
  } finally {
    connection.close();
  }
}
