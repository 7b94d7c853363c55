import { ConsumerGroup } from 'kafka-node';

import { onFirstResponse } from './firstResponse';
import { failAndExit, readJob, reportAndExit } from './job';
import { Measure } from './Measure';

const job = readJob();
const measure = new Measure(job);
onFirstResponse(() => measure.begin());
/** kafka-node runs with its default settings, except that it delivers values as buffers, like the other clients. */
const group = new ConsumerGroup(
  {
    kafkaHost: `${job.broker.host}:${job.broker.port}`,
    groupId: job.group,
    fromOffset: 'earliest',
    encoding: 'buffer',
  },
  job.topic,
);
let isOver = false;
group.on('message', ({ value }) => {
  if (isOver) return;
  isOver = measure.add(value as Buffer);
  if (isOver) reportAndExit(measure.report());
});
group.on('error', failAndExit);
