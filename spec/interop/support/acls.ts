import type { Brokers } from '../../support/cluster/startRealBrokers';
import { BrokerConnection } from '../../support/produce/BrokerConnection';
import { ByteWriter } from '../../support/produce/bytes';

/** For brokers without ZooKeeper. A topic or group is open to all until it gets its first ACL. */
export const WITH_ACLS = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
};

const LIMIT_MS = 90_000;
const CREATE_ACLS = { apiKey: 30, apiVersion: 1 };
const OPERATIONS = { Read: 3, DescribeConfigs: 10 };
const [TOPIC, GROUP, LITERAL, ALLOW] = [2, 3, 3, 3];

/** Adds an ACL. Clients without a login are the user ANONYMOUS. */
export async function allow(
  { brokers: [broker] }: Brokers,
  user: string,
  operation: keyof typeof OPERATIONS,
  resource: { readonly topic: string } | { readonly group: string },
): Promise<void> {
  if (broker === undefined) throw new Error('The cluster has no broker');
  const body = new ByteWriter().int32(1);
  if ('topic' in resource) body.int8(TOPIC).string(resource.topic);
  else body.int8(GROUP).string(resource.group);
  body.int8(LITERAL).string(`User:${user}`).string('*').int8(OPERATIONS[operation]).int8(ALLOW);
  const connection = new BrokerConnection(broker, { timeoutMs: LIMIT_MS });
  try {
    const response = await connection.ask({
      ...CREATE_ACLS,
      body: body.toBuffer(),
      read: (reader) => reader,
    });
    response.int32(); // throttle time
    response.int32(); // one result
    const errorCode = response.int16();
    if (errorCode !== 0) throw new Error(`CreateAcls has failed with error ${errorCode}`);
  } finally {
    connection.close();
  }
}
