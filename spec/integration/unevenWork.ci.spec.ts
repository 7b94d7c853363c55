import { measure } from '../tools/deploys/measure';

// The clock is simulated, so the figures are the same on a busy machine. The limits have only a small margin.
it.each([
  ['a key with 500 messages in 5 s', 'longestWaitMs', 100],
  ['a key with calls of 3 s', 'longestWaitMs', 100],
  ['one message in 100 computes for 300 ms', 'lostSessions', 4],
  ['batches() on 12 live partitions', 'medianWaitMs', 1_600],
] as const)('%s: %s is at most %i', async (name, figure, limit) => {
  const figures = await measure(name);
  expect(figures[figure]).toBeLessThanOrEqual(limit);
  expect(figures['lost']).toBe(0);
});
