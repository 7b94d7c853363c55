import { ZookeeperConsumerConnector } from '../../lib';
import { failAndExit } from './job';
import { readMemberJob, startReporting } from './member';

async function main(): Promise<void> {
  const job = readMemberJob();
  const report = startReporting();
  const connector = new ZookeeperConsumerConnector({
    'group.membership': 'coordinator',
    'bootstrap.servers': job.broker,
    'group.id': job.group,
    'heartbeat.interval.ms': job.heartbeatMs,
    'session.timeout.ms': job.sessionMs,
    ...job.settings,
  });
  const streams = await connector.createMessageStreams({ [job.topic]: 1 });
  const stream = streams.get(job.topic)?.[0];
  if (stream === undefined) throw new Error('no stream');
  for await (const { partition, offset } of stream) report(partition, offset);
}

main().catch(failAndExit);
