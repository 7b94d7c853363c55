import { Worker, type WorkerOptions } from 'node:worker_threads';

import { errorText } from '../../common/errorText';

const REFUSED = /(-[\w-]+)=? is not allowed in NODE_OPTIONS/;
/** A word of NODE_OPTIONS. Spaces within double quotes do not end it. */
const WORD = String.raw`(?:"(?:\\.|[^"\\])*"|[^ "])+`;
/** An option, together with its value if that is a word of its own. */
const OPTION = new RegExp(`${WORD}(?: +(?!"?-)${WORD})?`, 'g');

/**
 * Starts a worker thread. If it gets its own `env`, Node refuses those NODE_OPTIONS that apply to the whole process,
 * such as `--use-openssl-ca`. They are already in effect, so they are left out. Only Node's error tells which they are.
 */
export function startWorker(entry: string | URL, options: WorkerOptions): Worker {
  try {
    return new Worker(entry, options);
  } catch (error) {
    const refused = REFUSED.exec(errorText(error))?.[1];
    const env = typeof options.env === 'object' ? options.env : {};
    const given = env['NODE_OPTIONS']?.match(OPTION) ?? [];
    const kept = given.filter((option) => option.replaceAll('"', '').split(/[= ]/)[0] !== refused);
    if (kept.length === given.length) throw error;
    return startWorker(entry, { ...options, env: { ...env, NODE_OPTIONS: kept.join(' ') } });
  }
}
