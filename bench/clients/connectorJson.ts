import { decoders, ZookeeperConsumerConnector } from '../../lib';
import { failAndExit, readJob } from './job';
import { jsonHandler, type JsonValue } from './jsonHandler';
import { Measure } from './Measure';

async function main(): Promise<void> {
  const job = readJob();
  const handle = jsonHandler(new Measure(job));
  const connector = new ZookeeperConsumerConnector({
    'group.membership': 'coordinator',
    'bootstrap.servers': `${job.broker.host}:${job.broker.port}`,
    'group.id': job.group,
    'auto.offset.reset': 'smallest',
  });
  const streams = await connector.createMessageStreams(
    { [job.topic]: 1 },
    { valueDecoder: decoders.json<JsonValue> },
  );
  const stream = streams.get(job.topic)?.[0];
  if (stream === undefined) throw new Error('no stream');
  await stream.forEach(({ value, key, headers }) => handle(value, key, headers.length), job.forEachOptions);
}

main().catch(failAndExit);
