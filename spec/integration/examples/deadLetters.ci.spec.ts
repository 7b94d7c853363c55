import { Kafka, logLevel, Partitioners } from 'kafkajs';

import type { ConnectorError, Message } from '../../../lib';
import { silentLogger } from '../../../lib/common/logger';
import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { blocksOf, run } from '../../support/pageCode';

/** Its text is larger than a broker accepts by default. */
const REFUSAL = new Error('x'.repeat(2_000_000));

function validate(value: Buffer): Buffer {
  if (String(value) === 'bad') throw REFUSAL;
  return value;
}

it.each(['decoder', 'handler'])('the dead-letter recipe gets past a huge error of the %s', async (where) => {
  await using cluster = await startCluster({ kafka: '3.9' });
  await using group = await TestGroup.on(cluster, { topics: { orders: 1, 'orders.dead': 1 } });
  const kafka = new Kafka({ brokers: [cluster.bootstrapServers], logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  group.defer(() => producer.disconnect());
  await producer.connect();
  const errors: ConnectorError[] = [];
  const warn = (_: string, { error }: { error?: ConnectorError } = {}): void => {
    if (error?.code === 'DECODE_FAILED') errors.push(error);
  };
  const dead = await group.join({ topics: { 'orders.dead': 1 } });
  const member = await group.join({
    consume: false,
    logger: { ...silentLogger, warn },
    streams: where === 'decoder' ? { valueDecoder: validate } : {},
  });
  const stored: string[] = [];
  const store = ({ value }: Message): unknown => stored.push(String(validate(value as Buffer)));
  cluster.produce('orders', ['bad', 'good']);

  const [recipe = ''] = blocksOf('guide/processing.md', 'Send failed messages to a dead-letter topic');
  const running = run(recipe, { stream: member.stream(), store, producer });
  await Promise.race([
    running,
    group.until('both messages', () => stored.length + dead.messages.length === 2),
  ]);

  expect([stored, dead.messages.map(({ value }) => value)]).toEqual([['good'], ['bad']]);
  const logged = errors.map(({ message, cause }) => [message.length < 2_000, cause === REFUSAL]);
  expect(logged).toEqual(where === 'decoder' ? [[true, true]] : []);
});
