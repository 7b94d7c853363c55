import { Kafka, logLevel } from 'kafkajs';

import { reportFirstMessage } from './firstMessage';
import { failAndExit, readJob } from './job';

async function main(): Promise<void> {
  const job = readJob();
  const kafka = new Kafka({ brokers: [`${job.broker.host}:${job.broker.port}`], logLevel: logLevel.ERROR });
  const consumer = kafka.consumer({ groupId: job.group });
  await consumer.connect();
  await consumer.subscribe({ topics: [job.topic], fromBeginning: true });
  await consumer.run({
    eachMessage: ({ message }) => {
      reportFirstMessage(job, message.value);
      return Promise.resolve();
    },
  });
}

main().catch(failAndExit);
