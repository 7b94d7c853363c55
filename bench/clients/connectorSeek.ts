import { setTimeout as delay } from 'node:timers/promises';

import { ZookeeperConsumerConnector } from '../../lib';
import { failAndExit, readJob, reportAndExit } from './job';
import { Measure } from './Measure';

/** Waits at the end of a topic with one partition, and times a seek to its start. */
async function main(): Promise<void> {
  const job = readJob();
  const { topic, broker, idleMs = 0 } = job;
  const measure = new Measure(job);
  const connector = new ZookeeperConsumerConnector({
    'group.membership': 'none',
    'bootstrap.servers': `${broker.host}:${broker.port}`,
    'auto.offset.reset': 'largest',
  });
  const stream = (await connector.createMessageStreams({ [topic]: 1 })).get(topic)?.[0];
  if (stream === undefined) throw new Error('no stream');
  if (idleMs > 0) await delay(idleMs);
  measure.begin();
  await connector.seek({ topic, partition: 0, nextOffset: 0 });
  for await (const { value } of stream) if (measure.add(value)) reportAndExit(measure.report());
}

main().catch(failAndExit);
