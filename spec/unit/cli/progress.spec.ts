import { PassThrough } from 'node:stream';

import { Terminal } from '../../../lib/cli/Terminal';

beforeEach(() => jest.useFakeTimers({ doNotFake: ['nextTick'] }));
afterEach(() => jest.useRealTimers());

it('redirected stderr gets a progress line every 3 s, until the command prints its output', async () => {
  const stderr = new PassThrough({ encoding: 'utf8' });
  const terminal = new Terminal({ stdin: new PassThrough(), stdout: new PassThrough(), stderr });

  terminal.progress({ step: 'connecting', done: 0, total: 0 });
  jest.advanceTimersByTime(2_999);
  expect(stderr.read()).toBeNull();

  jest.advanceTimersByTime(1);
  expect(stderr.read()).toBe('connecting (3 s)\n');

  terminal.progress({ step: 'reading timestamps', done: 2, total: 5 });
  jest.advanceTimersByTime(3_000);
  expect(stderr.read()).toBe('reading timestamps: 2 of 5 (6 s)\n');

  await terminal.print(['done']);
  jest.advanceTimersByTime(3_000);
  expect(stderr.read()).toBeNull();
});
