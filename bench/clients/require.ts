import { createRequire } from 'node:module';

import { readJob, reportAndExit } from './job';
import { Measure } from './Measure';

const job = readJob();
const measure = new Measure(job);
measure.begin();
createRequire(__filename)(job.module ?? '../../lib');
reportAndExit(measure.report());
