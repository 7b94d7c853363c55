import { KafkaJS } from '@confluentinc/kafka-javascript';

import { failAndExit, readJob, reportAndExit } from './job';
import { measureFor } from './LiveMeasure';

async function main(): Promise<void> {
  const job = readJob();
  const measure = measureFor(job);
  const consumer = new KafkaJS.Kafka().consumer({
    'bootstrap.servers': `${job.broker.host}:${job.broker.port}`,
    'group.id': job.group,
    'auto.offset.reset': job.isLive ? 'latest' : 'earliest',
    ...job.settings,
  });
  await consumer.connect();
  await consumer.subscribe({ topics: [job.topic] });
  await new Promise<void>((resolve, reject) => {
    consumer
      .run({
        eachBatch: ({ batch }) => {
          for (const { value } of batch.messages) if (measure.add(value)) resolve();
        },
      })
      .catch(reject);
  });
  const report = measure.report();
  // The native threads of librdkafka must end before the process exits.
  await consumer.disconnect();
  reportAndExit(report);
}

main().catch(failAndExit);
