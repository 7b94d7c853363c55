import { Consumer } from '@platformatic/kafka';

import { onFirstResponse } from './firstResponse';
import { failAndExit, readJob, reportAndExit } from './job';
import { Measure } from './Measure';

/** Reads with 'data' events, which are the fastest way to consume this client's stream. */
async function main(): Promise<void> {
  const job = readJob();
  const measure = new Measure(job);
  onFirstResponse(() => measure.begin());
  const consumer = new Consumer({
    clientId: 'bench',
    groupId: job.group,
    bootstrapBrokers: [`${job.broker.host}:${job.broker.port}`],
    ...job.settings,
  });
  const stream = await consumer.consume({ topics: [job.topic], mode: 'earliest' });
  stream.on('error', failAndExit);
  stream.on('data', ({ value }: { value: Buffer }) => {
    if (measure.add(value)) reportAndExit(measure.report());
  });
}

main().catch(failAndExit);
