import { gzipSync } from 'node:zlib';

import type { RealCluster } from '../../support/cluster/RealCluster';
import { JvmProducer, type Codec, type JvmOutgoing } from '../../support/jvm/JvmProducer';
import { craftedSet, craftedWrapper, GZIP } from '../../support/produce/craftedSets';
import { releaseOf } from './releases';
import { TopicUnderCapture } from './TopicUnderCapture';

/** The base of all message timestamps. It is fixed, so that repeated captures have the same timestamps. */
export const START_MS = 1_500_000_000_000;

/** Returns the message with only the fields that the format supports: format 0 has no timestamp. */
export function messageFor(
  format: 0 | 1 | 2,
  { timestamp = START_MS, ...message }: JvmOutgoing,
): JvmOutgoing {
  return format === 0 ? message : { ...message, timestamp };
}

/**
 * Returns two batches of sample messages without headers. The samples include null and empty keys and values, values
 * that compress well, and one timestamp that is out of order.
 */
export function samples(format: 0 | 1 | 2): readonly [JvmOutgoing[], JvmOutgoing[]] {
  const first: JvmOutgoing[] = [
    {
      key: 'k0',
      value: 'again and again and again',
    },
    { value: 'no key: größer, größer, größer', timestamp: START_MS + 1000 },
    { key: 'gone', value: null, timestamp: START_MS - 1000 },
    { key: '', value: '', timestamp: START_MS + 2000 },
  ];
  const second: JvmOutgoing[] = [
    {
      key: 'k0',
      value: 'second second second',
      timestamp: START_MS + 3000,
    },
    { value: 'last', timestamp: START_MS + 4000 },
  ];
  const known = (message: JvmOutgoing): JvmOutgoing => messageFor(format, message);
  return [first.map(known), second.map(known)];
}

/**
 * Produces two batches with `codec`, and captures fetches from the start of the log and from the middle of the first
 * batch. For "none" and gzip, it also captures truncated responses.
 */
export async function plainCodec(cluster: RealCluster, codec: Codec): Promise<TopicUnderCapture> {
  const { format, fetchVersions } = releaseOf(cluster.kafka);
  const topic = await TopicUnderCapture.create(cluster, 'codec', codec);
  await using producer = await JvmProducer.start({ kafka: cluster.kafka, brokers: cluster.brokers, codec });
  for (const batch of samples(format)) await topic.produce(producer, batch);
  await topic.captureAll();
  if (codec === 'none' || codec === 'gzip') {
    await topic.captureAll({ offset: 2 });
    await topic.captureCut();
  } else {
    await topic.captureAll({ offset: 2 }, fetchVersions.slice(-1));
  }
  return topic;
}

/**
 * Captures messages with headers, including duplicate names, null values and empty values. These messages need their
 * own topic, because Kafka 0.11 fails an old-format fetch with error -1 if a message has headers.
 */
export async function headers(cluster: RealCluster, codec: Codec): Promise<TopicUnderCapture> {
  const topic = await TopicUnderCapture.create(cluster, 'headers', codec);
  await using producer = await JvmProducer.start({ kafka: cluster.kafka, brokers: cluster.brokers, codec });
  await topic.produce(producer, [
    {
      key: 'k0',
      value: 'again and again and again',
      timestamp: START_MS,
      headers: [
        { key: 'trace', value: 'abc' },
        { key: 'trace', value: null },
        { key: '', value: '' },
      ],
    },
    { value: 'none', timestamp: START_MS + 1 },
    { key: 'k2', value: null, timestamp: START_MS + 2, headers: [{ key: 'größe', value: 'ü' }] },
  ]);
  await topic.captureAll();
  return topic;
}

/** Captures a topic with LogAppendTime, where the broker replaces the producer's timestamps with its own. */
export async function appendTime(cluster: RealCluster, codec: Codec): Promise<TopicUnderCapture> {
  const topic = await TopicUnderCapture.create(cluster, 'append-time', codec, {
    'message.timestamp.type': 'LogAppendTime',
  });
  await using producer = await JvmProducer.start({ kafka: cluster.kafka, brokers: cluster.brokers, codec });
  for (const batch of samples(releaseOf(cluster.kafka).format))
    await topic.produce(producer, batch, { isAppendTime: true });
  await topic.captureAll();
  return topic;
}

/**
 * Captures a topic that sets `compression.type`. For such a topic, the broker checks that the Fetch version supports
 * the codec, even if no message needs converting to an older format.
 */
export async function topicCodec(cluster: RealCluster, codec: Codec): Promise<TopicUnderCapture> {
  const topic = await TopicUnderCapture.create(cluster, 'topic-codec', codec, { 'compression.type': codec });
  await using producer = await JvmProducer.start({ kafka: cluster.kafka, brokers: cluster.brokers });
  const [batch] = samples(releaseOf(cluster.kafka).format);
  await topic.produce(producer, batch);
  await topic.captureAll();
  return topic;
}

/**
 * Captures a compressed message set inside another one, as from a producer that compresses twice. Kafka 0.9 stores such
 * nested sets, but assigns offsets only to the entries of the outer set. Kafka 0.8 unpacks both levels, and 0.10 and
 * later reject nested sets.
 */
export async function nested(cluster: RealCluster): Promise<TopicUnderCapture> {
  const topic = await TopicUnderCapture.create(cluster, 'nested', 'gzip');
  const inside = gzipSync(craftedSet([{ offset: 0, value: 'inside twice' }]));
  const outside = craftedWrapper(GZIP, [{ value: inside, attributes: GZIP }, { value: 'inside once' }]);
  await topic.produceRaw(outside, [{ value: 'inside twice' }, { value: 'inside once' }]);
  await topic.captureAll();
  return topic;
}

/**
 * Captures messages from a producer that supports only format 0. The broker converts them to its own format, but they
 * have no timestamp.
 */
export async function oldProducer(cluster: RealCluster, codec: Codec): Promise<TopicUnderCapture> {
  const topic = await TopicUnderCapture.create(cluster, 'old-producer', codec);
  await using producer = await JvmProducer.start({ kafka: '0.8.2.2', brokers: cluster.brokers, codec });
  for (const batch of samples(0)) await topic.produce(producer, batch);
  await topic.captureAll();
  return topic;
}

/**
 * Captures a log that contains all message formats, plain and compressed, because the topic's `message.format.version`
 * changes between the batches.
 */
export async function mixedFormats(cluster: RealCluster, codec: Codec): Promise<TopicUnderCapture> {
  const steps = [
    { format: 0, setting: '0.9.0' },
    { format: 1, setting: '0.10.2' },
    { format: 2, setting: '0.11.0' },
  ] as const;
  const newest = releaseOf(cluster.kafka).format;
  const topic = await TopicUnderCapture.create(cluster, 'mixed-formats', codec, {
    'message.format.version': '0.9.0',
  });
  for (const { format, setting } of steps.filter((step) => step.format <= newest)) {
    await storeAs(cluster, topic.topic, setting);
    for (const each of ['none', codec] as const) {
      await using producer = await JvmProducer.start({
        kafka: cluster.kafka,
        brokers: cluster.brokers,
        codec: each,
      });
      const [batch] = samples(newest);
      await topic.produce(producer, batch.slice(0, 3), { format });
    }
  }
  const { fetchVersions } = releaseOf(cluster.kafka);
  await topic.captureAll();
  await topic.captureAll({ offset: 4 }, fetchVersions.slice(-1));
  return topic;
}

/** Sets the topic's `message.format.version` in ZooKeeper, and restarts the broker so that it reads the setting. */
async function storeAs(cluster: RealCluster, topic: string, version: string): Promise<void> {
  await using zookeeper = await cluster.zookeeper();
  const config = { 'message.format.version': version, 'retention.ms': '-1' };
  await zookeeper.set(`/config/topics/${topic}`, JSON.stringify({ version: 1, config }));
  await cluster.stopBroker(1);
  await cluster.startBroker(1);
}
