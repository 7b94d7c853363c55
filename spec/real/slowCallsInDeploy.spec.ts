import { setTimeout as delay } from 'node:timers/promises';

import { startCluster } from '../support/cluster/startCluster';
import { TestGroup } from '../support/group/TestGroup';
import { joinWithDefaults, type DefaultMember } from '../support/members/joinWithDefaults';
import { range } from '../support/members/readOn';
import { Producer } from '../support/produce/Producer';
import { report } from '../support/report';

const PARTITIONS = 6;
const KEYS = range(0, 2 * PARTITIONS).map((n) => `key${n}`);
/** Each key has this many values. The deploy ends long before their calls do. */
const VALUES = 300;
/** The durations of a key's successive calls during the deploy. */
const CALL_MS = [4_000, 10, 3_000, 10, 500];

describe('three members with default settings and calls of up to 4 s', () => {
  it('repeat nothing in a rolling deploy, and keep every key in order', async () => {
    await using cluster = await startCluster({ on: 'real', kafka: '3.9.1' });
    await using group = await TestGroup.on(cluster, { partitions: PARTITIONS });
    await using producer = new Producer({ brokers: cluster.brokers });
    for (const partition of group.partitions) {
      const keys = KEYS.filter((_, n) => n % PARTITIONS === partition);
      const messages = range(0, VALUES).flatMap((n) => keys.map((key) => ({ key, value: String(n) })));
      await producer.send(group.topic, partition, messages);
    }
    /** The values of each key, in the order in which their calls ended. */
    const written = new Map(KEYS.map((key): [string | null, number[]] => [key, []]));
    /** When each running call will end. */
    const running = new Map<object, { readonly member: DefaultMember; readonly endMs: number }>();
    const loops: Promise<unknown>[] = [];
    let isDeploying = true;

    async function join(name: string): Promise<DefaultMember> {
      const member = await joinWithDefaults(group, name);
      const loop = member.stream.forEach(
        async (message) => {
          const value = Number(message.value);
          const ms = isDeploying ? (CALL_MS[value % CALL_MS.length] ?? 0) : 0;
          running.set(message, { member, endMs: performance.now() + ms });
          await delay(ms);
          running.delete(message);
          written.get(message.key)?.push(value);
        },
        { concurrency: PARTITIONS },
      );
      loops.push(loop);
      return member;
    }

    /** Waits until the member is in a call that a drain of 2 s would cut short. */
    const untilInSlowCall = (member: DefaultMember): Promise<unknown> =>
      group.until('a slow call', () =>
        [...running.values()].some(
          (call) => call.member === member && call.endMs > performance.now() + 2_500,
        ),
      );

    const old = await Promise.all(['old1', 'old2', 'old3'].map(join));
    const startedMs = performance.now();
    for (const [n, member] of old.entries()) {
      await untilInSlowCall(member);
      const { connector } = await join(`new${n}`);
      expect(connector.ownedPartitions()).not.toEqual([]);
      await untilInSlowCall(member);
      await member.connector.shutdown();
    }
    report(`the deploy took ${Math.round((performance.now() - startedMs) / 1000)} s`);
    isDeploying = false;

    await group.until('the last value of each key', () =>
      [...written.values()].every((values) => values.includes(VALUES - 1)),
    );
    await Promise.all(loops.slice(0, old.length));
    expect(written).toEqual(new Map(KEYS.map((key) => [key, range(0, VALUES)])));
  });
});
