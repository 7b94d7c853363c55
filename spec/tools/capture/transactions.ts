import type { RealCluster } from '../../support/cluster/RealCluster';
import { JvmProducer, type Codec, type JvmOutgoing } from '../../support/jvm/JvmProducer';
import { releaseOf } from './releases';
import { messageFor, START_MS } from './scenarios';
import { TopicUnderCapture } from './TopicUnderCapture';

/**
 * A topic configuration that keeps the log in one segment. The test messages have timestamps from 2017, while
 * transaction markers get the current time. By default, that gap would make the broker start a new segment.
 */
const ONE_SEGMENT = { 'segment.ms': '9000000000000' };

/**
 * Captures committed and aborted transactions of two producers, first in sequence and then overlapping. The last
 * transaction is still open at the time of the fetch. The offsets noted below have gaps, because each transaction
 * marker also takes up an offset.
 */
export async function transactions(cluster: RealCluster, codec: Codec): Promise<TopicUnderCapture> {
  const topic = await TopicUnderCapture.create(cluster, 'transactions', codec, ONE_SEGMENT);
  const plain = { kafka: cluster.kafka, brokers: cluster.brokers, codec };
  await using outside = await JvmProducer.start(plain);
  await using a = await JvmProducer.start({ ...plain, transactionalId: 'a' });
  await using b = await JvmProducer.start({ ...plain, transactionalId: 'b' });
  const aborted = { fate: 'aborted' } as const;

  await topic.produce(outside, values('outside', 1)); // offset 0
  await a.begin();
  await topic.produce(a, values('aborted', 2), aborted); // offsets 1 and 2
  await a.abort();
  await topic.endsAt(4);
  await a.begin();
  await topic.produce(a, values('committed', 2)); // offsets 4 and 5
  await a.commit();
  await topic.endsAt(7);

  await a.begin();
  await b.begin();
  await topic.produce(a, values('aborted beside', 1), aborted); // offset 7
  await topic.produce(b, values('committed beside', 1)); // offset 8
  await topic.produce(outside, values('outside beside', 1)); // offset 9
  await topic.produce(a, values('aborted later', 1), aborted); // offset 10
  await b.commit();
  await topic.endsAt(12);
  await a.abort();
  await topic.endsAt(13);

  await b.begin();
  await topic.produce(b, values('open', 1), { fate: 'open' }); // offset 13
  await topic.produce(outside, values('behind the open one', 1), { fate: 'open' }); // offset 14
  const { fetchVersions } = releaseOf(cluster.kafka);
  const since011 = fetchVersions.filter((version) => version >= 4);
  await topic.captureAll({}, codec === 'none' ? fetchVersions : since011);
  if (codec === 'none') await topic.captureAll({ offset: 3 }, [0, 2]); // offset of the first marker
  await topic.captureAll({ isolation: 'read_committed' }, since011);
  for (const offset of [2, 8]) await topic.captureAll({ offset, isolation: 'read_committed' }, [4]);
  await b.abort();
  return topic;
}

function values(what: string, count: number): JvmOutgoing[] {
  return Array.from({ length: count }, (_, index) =>
    messageFor(2, { key: `k${index}`, value: `${what} ${index}`, timestamp: START_MS + index }),
  );
}
