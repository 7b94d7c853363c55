import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';

import { precompile } from '../../support/precompile';
import { batchWithHeaders } from '../../support/records/manyHeaders';
import { report } from '../../support/report';
import { ScriptedBroker } from '../../unit/fetch/support/ScriptedBroker';
import type { LoopName, Outcome } from '../support/headerReader';

const PROGRAM = path.join(__dirname, '../support/headerReader.ts');

precompile('lib/index.ts');

/** Reads one batch, whose records have these numbers of headers, in a process of its own. */
async function read(loop: LoopName, headerCounts: readonly number[]): Promise<Outcome> {
  await using broker = await ScriptedBroker.start({ kafka: '2.1' });
  broker.log('orders', 0).appendRaw(headerCounts.length - 1, batchWithHeaders(0, headerCounts));
  const { host, port } = broker.endpoint;
  const args = ['--max-old-space-size=512', '--import=tsx', PROGRAM, `${host}:${port}`, loop];
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 180_000 });
  const outcome = JSON.parse(stdout) as Outcome;
  report(`${loop}, ${headerCounts.length} records: ${outcome.durationMs} ms, ${outcome.peakRssMiB} MiB RSS`);
  return outcome;
}

describe('a process with a heap of 512 MB', () => {
  it('refuses a record with 20 million headers, after the messages before it', async () => {
    expect(await read('forEachBatch', [1, 20_000_000])).toMatchObject({
      messages: 1,
      error: { code: 'MESSAGE_TOO_LARGE', offset: 1, nextOffset: 2 },
    });
  });

  it.each<LoopName>([
    'forEachBatch',
    'batches with minMessages',
    'forEach, which reads ahead of a slow key',
    'forEachInThread',
  ])('delivers 2,000 records of 10,000 headers to %s', async (loop) => {
    const outcome = await read(loop, new Array<number>(2000).fill(10_000));
    expect(outcome).toMatchObject({ messages: 2000, headers: 20_000_000, error: null });
  });
});
