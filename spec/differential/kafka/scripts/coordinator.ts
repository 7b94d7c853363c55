import { waitFor } from '../../../support/waitFor';
import type { Fields } from '../definitions/messageDefinition';
import type { Expected } from '../KnownNames';
import type { Script } from '../script';
import type { Stage } from '../Stage';
import { leadersOf } from '../topics';

const OFFSETS_TOPIC = '__consumer_offsets';
const LIMIT_MS = 15_000;

/** Finds the group's coordinator, and waits until it is ready and all brokers know it. */
export function coordinatorOf(stage: Stage, group: string): Promise<number> {
  return waitFor(
    async () => {
      const responses = await Promise.all(
        stage.side.brokers.map(({ id }) => stage.look(id, 'FindCoordinator', 0, { key: group })),
      );
      const isKnown = responses.every(({ errorCode }) => errorCode === 0);
      const broker = Number(responses[0]?.['nodeId']);
      return isKnown && (await hasLoaded(stage, broker, group)) && broker;
    },
    { timeoutMs: LIMIT_MS, description: `the coordinator of ${group}` },
  );
}

/** Brokers name a coordinator before it has loaded its groups. Version 2 of OffsetFetch is the first that tells. */
async function hasLoaded(stage: Stage, broker: number, groupId: string): Promise<boolean> {
  if (stage.newest('OffsetFetch') < 2) return true;
  return (await stage.look(broker, 'OffsetFetch', 2, { groupId, topics: null }))['errorCode'] === 0;
}

/**
 * The partitions of the offsets topic are on random brokers, so check that the coordinator leads the group's partition.
 */
export async function expectedFor(stage: Stage, group: string): Promise<Record<string, Expected>> {
  const leaders = await leadersOf(stage, OFFSETS_TOPIC);
  const leader = leaders.get(partitionOf(group, leaders.size)) ?? -1;
  const port = stage.side.brokers.find(({ id }) => id === leader)?.port ?? -1;
  const nodeId = { bytes: int32(leader), name: 'leader of the partition' };
  const portOfNode = { bytes: int32(port), name: 'its port' };
  return {
    nodeId,
    'coordinators[].nodeId': nodeId,
    port: portOfNode,
    'coordinators[].port': portOfNode,
  };
}

/** The absolute value of Java's String.hashCode, modulo the number of partitions. */
function partitionOf(group: string, partitions: number): number {
  let hash = 0;
  for (let at = 0; at < group.length; at++) hash = (Math.imul(hash, 31) + group.charCodeAt(at)) | 0;
  return (hash & 0x7fff_ffff) % partitions;
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

async function run(stage: Stage): Promise<void> {
  await stage.request(1, 'FindCoordinator', 0, { key: 'coordinator-first' }, { note: 'first request' });
  for (const group of ['coordinator-a', 'coordinator-b', 'coordinator-ä', 'coordinator-first', '']) {
    await coordinatorOf(stage, group);
    const expected = await expectedFor(stage, group);
    for (const version of stage.versions('FindCoordinator')) {
      const options = { note: `for "${group}"`, expected };
      const key: Fields = version >= 4 ? { coordinatorKeys: [group] } : { key: group };
      await stage.request(1, 'FindCoordinator', version, key, options);
      await stage.request(2, 'FindCoordinator', version, key, options);
    }
  }
  for (const version of stage.versions('FindCoordinator').filter((one) => one > 0)) {
    const key = (name: string): Fields => (version >= 4 ? { coordinatorKeys: [name] } : { key: name });
    for (const keyType of [2, 3, -1]) {
      await stage.request(
        1,
        'FindCoordinator',
        version,
        { ...key('x'), keyType },
        { note: `for type ${keyType}` },
      );
    }
    if (version < 4) continue;
    await stage.request(1, 'FindCoordinator', version, { coordinatorKeys: [] }, { note: 'for no key' });
  }
}

export const coordinator: Script = { subject: 'FindCoordinator', run };
