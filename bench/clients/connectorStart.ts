import { ZookeeperConsumerConnector } from '../../lib';
import { reportFirstMessage } from './firstMessage';
import { failAndExit, readJob } from './job';

async function main(): Promise<void> {
  const job = readJob();
  const connector = new ZookeeperConsumerConnector({
    'group.membership': 'coordinator',
    'bootstrap.servers': `${job.broker.host}:${job.broker.port}`,
    'group.id': job.group,
    'auto.offset.reset': 'smallest',
  });
  const stream = (await connector.createMessageStreams({ [job.topic]: 1 })).get(job.topic)?.[0];
  if (stream === undefined) throw new Error('no stream');
  await stream.forEach(({ value }) => reportFirstMessage(job, value));
}

main().catch(failAndExit);
