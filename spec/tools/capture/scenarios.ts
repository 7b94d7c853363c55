import { gzipSync } from 'node:zlib';

import type { RealCluster } from '../../support/cluster/RealCluster';
import { JvmProducer, type Codec, type JvmOutgoing } from '../../support/jvm/JvmProducer';
import { craftedSet, craftedWrapper, GZIP } from '../../support/produce/craftedSets';
import { releaseOf } from './releases';
import { TopicUnderCapture } from './TopicUnderCapture';

/** The first timestamp. Timestamps are fixed, so that repeated captures are the same. */
export const START_MS = 1_500_000_000_000;

/** A message with the fields that a format has: timestamps exist from format 1 on. */
export function messageFor(
  format: 0 | 1 | 2,
  { timestamp = START_MS, ...message }: JvmOutgoing,
): JvmOutgoing {
  return format === 0 ? message : { ...message, timestamp };
}

/** All kinds of keys and values but no headers, with compressible text and a timestamp that goes back. */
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

/** Two batches of one codec. They are fetched completely, from the middle of the first batch, and cut off. */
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
 * Headers, including duplicate names, missing values and empty values. They have their own topic because 0.11 responds
 * to fetches of older formats with error -1 if there are any headers.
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

/** The broker replaces the producer's time with its own. */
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

/** A topic with a codec setting. Its broker checks the version of the fetch even if nothing has to be converted. */
export async function topicCodec(cluster: RealCluster, codec: Codec): Promise<TopicUnderCapture> {
  const topic = await TopicUnderCapture.create(cluster, 'topic-codec', codec, { 'compression.type': codec });
  await using producer = await JvmProducer.start({ kafka: cluster.kafka, brokers: cluster.brokers });
  const [batch] = samples(releaseOf(cluster.kafka).format);
  await topic.produce(producer, batch);
  await topic.captureAll();
  return topic;
}

/**
 * A compressed set inside another one, from a producer that compresses twice. Kafka 0.8 unpacks both, and 0.10 and
 * later reject them. 0.9 stores them, but assigns offsets only to the entries of the outer set.
 */
export async function nested(cluster: RealCluster): Promise<TopicUnderCapture> {
  const topic = await TopicUnderCapture.create(cluster, 'nested', 'gzip');
  const inside = gzipSync(craftedSet([{ offset: 0, value: 'inside twice' }]));
  const outside = craftedWrapper(GZIP, [{ value: inside, attributes: GZIP }, { value: 'inside once' }]);
  await topic.produceRaw(outside, [{ value: 'inside twice' }, { value: 'inside once' }]);
  await topic.captureAll();
  return topic;
}

/** Messages of a producer that supports only format 0. The broker converts them, so they have no timestamp. */
export async function oldProducer(cluster: RealCluster, codec: Codec): Promise<TopicUnderCapture> {
  const topic = await TopicUnderCapture.create(cluster, 'old-producer', codec);
  await using producer = await JvmProducer.start({ kafka: '0.8.2.2', brokers: cluster.brokers, codec });
  for (const batch of samples(0)) await topic.produce(producer, batch);
  await topic.captureAll();
  return topic;
}

/** The storage format is changed while messages are produced: one log contains all formats, plain and compressed. */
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

/** Brokers read the settings of their topics at the start. */
async function storeAs(cluster: RealCluster, topic: string, version: string): Promise<void> {
  await using zookeeper = await cluster.zookeeper();
  const config = { 'message.format.version': version, 'retention.ms': '-1' };
  await zookeeper.set(`/config/topics/${topic}`, JSON.stringify({ version: 1, config }));
  await cluster.stopBroker(1);
  await cluster.startBroker(1);
}
