import { createRequire } from 'node:module';

import { readJob, reportAndExit } from './job';
import { Measure } from './Measure';

const job = readJob();
const measure = new Measure(job);
measure.begin();
const loaded = createRequire(__filename)(job.module ?? '../../lib') as Record<string, unknown>;
// Getting the class is timed too, so that a module gains nothing by loading it lazily.
const name = job.module === 'kafkajs' ? 'Kafka' : 'ZookeeperConsumerConnector';
if (typeof loaded[name] !== 'function') throw new Error(`the module does not export ${name}`);
reportAndExit(measure.report());
