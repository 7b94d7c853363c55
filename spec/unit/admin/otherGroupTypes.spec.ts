import { coordinatedMembers } from '../../../lib/admin/groups/coordinatedMembers';
import type { BrokerPool } from '../../../lib/cluster/BrokerPool';
import { GROUP_ID_NOT_FOUND, NONE } from '../../../lib/kafka/protocol/errorCodes';
import type { KafkaRequest } from '../../../lib/kafka/protocol/wire';

// The embedded brokers have no such groups. spec/real/adminRefusals.spec.ts shows that Kafka responds like this.
it('the error for a share or streams group, which the coordinator lists but does not describe, names its type', async () => {
  const groups = ['queue', 'app', 'absent'];
  const responses: Record<string, unknown> = {
    DescribeGroups: groups.map((group) => ({ group, errorCode: NONE, state: 'Dead' })),
    ConsumerGroupDescribe: groups.map((group) => ({ group, errorCode: GROUP_ID_NOT_FOUND })),
    ListGroups: {
      errorCode: NONE,
      groups: [
        { group: 'queue', protocolType: 'share' },
        { group: 'app', protocolType: 'streams' },
        { group: 'unasked', protocolType: 'share' },
      ],
    },
  };
  const pool = {
    versionsOf: () => Promise.resolve({ of: () => 0 }),
    request: (_: unknown, { api }: KafkaRequest<unknown>) => Promise.resolve(responses[api.name]),
  } as unknown as BrokerPool;
  const found = await coordinatedMembers(pool, { host: 'unused', port: 1 }, groups);
  expect(Array.from(found.values(), (error) => (error as Error).message)).toEqual([
    expect.stringMatching(/"queue" .* a share group/),
    expect.stringMatching(/"app" .* a streams group/),
  ]);
});
