import type { Generation } from '../../../lib/testing/kafka/protocol/Generation';
import { startCluster } from '../../support/cluster/startCluster';
import { joinAs, type Kind } from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { FaultProxy, passBytes } from '../../support/proxy/FaultProxy';
import { KafkaRequest } from '../../support/proxy/kafkaFrames';
import { bootstrapOnKafka4, TAPPED } from './tappedCluster';

const LENGTH_BYTES = 4;
const SAMPLES = 5;

/** The bytes on the wire, in both directions, of the largest of several fetches of a member that has nothing to read. */
export async function idleFetchBytes(kafka: Generation, kind: Kind, partitions: number): Promise<number> {
  await using cluster = await startCluster({ ...TAPPED, kafka });
  await using group = await TestGroup.on(cluster, {
    topics: { t: partitions },
    properties: { ...bootstrapOnKafka4(cluster), 'fetch.wait.max.ms': 20 },
  });
  const { proxy } = cluster.taps.of(1);
  const sizes: number[] = [];
  await using meter = await FaultProxy.to(proxy.target, (link) => {
    const pending: KafkaRequest[] = [];
    link.onFrames('requests', (frame) => pending.push(new KafkaRequest(frame)));
    link.onFrames('responses', (frame) => {
      const request = pending.shift();
      if (request?.api === 'Fetch') sizes.push(request.frame.length + frame.length + 2 * LENGTH_BYTES);
    });
    passBytes(link);
  });
  proxy.target = meter;
  const member = await joinAs(group, kind, 'g');
  await group.until('a fetch of each partition', () => {
    const owned = member.connector.ownedPartitions();
    return owned.length === partitions && owned.every(({ highWatermark }) => highWatermark === 0);
  });
  const before = sizes.length;
  await group.until('further fetches', () => sizes.length > before + SAMPLES);
  const largest = Math.max(...sizes.slice(-SAMPLES));
  await member.stop();
  return largest;
}
