import { CompressionCodecs, CompressionTypes, Kafka, logLevel } from 'kafkajs';
import snappyCodec from 'kafkajs-snappy';

import { onFirstResponse } from './firstResponse';
import { failAndExit, readJob, reportAndExit } from './job';
import { Measure } from './Measure';

async function main(): Promise<void> {
  const job = readJob();
  const measure = new Measure(job);
  onFirstResponse(() => measure.begin());
  CompressionCodecs[CompressionTypes.Snappy] = snappyCodec;
  const { host, port } = job.broker;
  const kafka = new Kafka({ brokers: [`${host}:${port}`], logLevel: logLevel.ERROR });
  const { autoCommitInterval, ...sizes } = job.settings ?? {};
  const consumer = kafka.consumer({ groupId: job.group, ...sizes });
  await consumer.connect();
  await consumer.subscribe({ topics: [job.topic], fromBeginning: true });
  if (job.delivery === 'messages') {
    return consumer.run({
      // eslint-disable-next-line @typescript-eslint/require-await -- the type requires a promise
      eachMessage: async ({ message }) => {
        if (measure.add(message.value)) reportAndExit(measure.report());
      },
    });
  }
  let isOver = false;
  await consumer.run({
    // If the job sets `autoCommitInterval`, turn autoCommit off and commit in `eachBatch` instead. With autoCommit on,
    // kafkajs would ignore the interval and commit after each batch.
    ...(autoCommitInterval !== undefined && { autoCommit: false, autoCommitInterval }),
    eachBatch: async (given) => {
      if (isOver) return;
      for (const message of given.batch.messages) isOver = measure.add(message.value);
      if (isOver) reportAndExit(measure.report());
      else if (autoCommitInterval !== undefined) await given.commitOffsetsIfNecessary();
    },
  });
}

main().catch(failAndExit);
