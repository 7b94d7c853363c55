import { deployChecksOf } from '../../bench/deploys/checks';
import { DEPLOY_CELLS } from '../../bench/deploys/plan';
import { failsRun } from '../../bench/limits';
import { measure } from '../tools/deploys/measure';
import { nameOf } from '../tools/deploys/Workload';

// The clock is simulated, so speeds and waits are the same on a busy machine.
describe('slow handlers with default settings', () => {
  it.each([
    'deploy, for await, even keys, 50 ms',
    'deploy, forEach by key, Zipf keys, 50 ms',
    'deploy, batches, even keys, 50 ms',
    'join, forEach by key, hot keys, 40 ms',
    'join, forEachBatch, even keys, 15 ms',
  ])('stay within the limits of the benchmark: %s', async (name) => {
    const cell = DEPLOY_CELLS.find((one) => nameOf(one) === name);
    if (cell === undefined) throw new Error('The benchmark has no such cell');

    const checks = deployChecksOf([{ ...cell, ...(await measure(cell)) }]);

    expect(checks).not.toEqual([]);
    expect(checks.filter(failsRun)).toEqual([]);
  });
});
