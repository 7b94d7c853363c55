/** The module that connectorWork.ts passes to `forEachInThread`. */
import { workerData } from 'node:worker_threads';

import { workOf, type WorkSettings } from './work';

export default workOf(workerData as WorkSettings);
