import { measure } from '../tools/deploys/measure';

// The clock is simulated. The limits have only a small margin.
it.each([
  ['one message in 100 computes for 700 ms', 'lostSessions', 25],
  ['one message in 300 computes for 800 ms', 'lostSessions', 23],
  ['batches() on 48 live partitions', 'medianWaitMs', 3_100],
  ['forEachBatch on 12 live partitions', 'medianWaitMs', 1_600],
  ['a join at a lag of 900', 'repeats', 600],
  ['a join at a lag of 900, with a maxAhead of 30', 'repeats', 0],
] as const)('%s: %s is at most %i', async (name, figure, limit) => {
  const figures = await measure(name);
  expect(figures[figure]).toBeLessThanOrEqual(limit);
  expect(figures['lost']).toBe(0);
});

// The rule for hot keys slows these down, and their limits allow for that, with a small margin.
it.each([
  ['a backlog of 100 keys in 100 slots', 115],
  ['a backlog of 50 keys in 50 slots', 107],
  ['a backlog whose hot key changes', 40],
] as const)('%s is read at %i messages per second or more', async (name, limit) => {
  const { perSecond, lost } = await measure(name);
  expect(perSecond).toBeGreaterThanOrEqual(limit);
  expect(lost).toBe(0);
});
