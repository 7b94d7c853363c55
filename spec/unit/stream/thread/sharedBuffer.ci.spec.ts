import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { forEachInThread } from '../../../../lib';
import { waitFor } from '../../../support/waitFor';
import { parts } from '../support/messageStreams';
import { feed } from '../support/parts';

const COUNT = 500;

// Jest compiles only what the main thread loads. This flag lets worker threads load lib/ through tsx.
process.execArgv.push('--import=tsx');

let folder: string;
beforeAll(async () => (folder = await mkdtemp(path.join(tmpdir(), 'thread-work-'))));
afterAll(() => rm(folder, { recursive: true }));

async function moduleOf(name: string, source: string): Promise<string> {
  const file = path.join(folder, `${name}.mjs`);
  await writeFile(file, source);
  return file;
}

describe('forEachInThread', () => {
  // Whether these calls throw depends on the release of Node.
  it.each([
    ['transfers', 'structuredClone(value, { transfer: [value.buffer] })', 'kept.push(value)'],
    ['detaches', "new ReadableStream({ type: 'bytes', start: (stream) => stream.enqueue(value) })", ''],
  ])('keeps the other messages intact if the work %s the buffer of each value', async (name, call, keep) => {
    const source = `const kept = [];
    export default ({ offset, value }) => {
      if (String(value) !== String(offset) || kept.at(-1)?.length === 0) throw new Error('a message is empty');
      ${keep};
      try { ${call}; } catch {}
    };`;
    const { stream, a } = parts();
    const onFailure = jest.fn();
    feed(a, COUNT);
    const loop = forEachInThread(stream, await moduleOf(name, source), { onFailure });
    await waitFor(() => a.reader.processedOffset === COUNT, { description: 'the last message' });
    stream.close();
    await loop;
    expect(onFailure).not.toHaveBeenCalled();
  });

  it('refuses a module that exports a generator function', async () => {
    const { stream, a } = parts({ timeoutMs: 0 });
    feed(a, 1);
    const file = await moduleOf('generator', 'export default async function* () {}');
    await expect(forEachInThread(stream, file)).rejects.toMatchObject({
      code: 'CONFIG_INVALID',
      message: expect.stringContaining('would never run') as string,
    });
    expect(a.reader.processedOffset).toBe(0);
  });
});
