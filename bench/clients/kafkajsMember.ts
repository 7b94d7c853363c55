import { Kafka, logLevel } from 'kafkajs';

import { failAndExit } from './job';
import { readMemberJob, startReporting } from './member';

async function main(): Promise<void> {
  const job = readMemberJob();
  const report = startReporting();
  const consumer = new Kafka({ brokers: [job.broker], logLevel: logLevel.ERROR }).consumer({
    groupId: job.group,
    heartbeatInterval: job.heartbeatMs,
    sessionTimeout: job.sessionMs,
  });
  await consumer.connect();
  await consumer.subscribe({ topics: [job.topic] });
  await consumer.run({
    eachMessage: ({ partition, message }) => {
      report(partition, message.offset);
      return Promise.resolve();
    },
  });
}

main().catch(failAndExit);
