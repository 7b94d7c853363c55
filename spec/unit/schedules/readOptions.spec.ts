import { readOptions } from '../../schedules/command/readOptions';

describe('the options of npm run schedules', () => {
  it.each([
    ['--seeds 1000', { cluster: 'embedded', from: 1, count: 1000 }],
    ['--real', { cluster: 'real', from: 1, count: 5 }],
    ['--seed 17', { from: 17, count: 1 }],
    ['--seed=17 --seeds=3', { from: 17, count: 3 }],
  ])('select the seeds with %s', (line, run) => {
    expect(readOptions(line.split(' '))).toMatchObject(run);
  });

  it.each([
    ['--seeds 0', '--seeds must be a whole number from 1 to 1000000000, not "0"'],
    ['--seed 1.5', '--seed must be a whole number'],
    ['--defect none', 'Unknown defect "none"'],
  ])('refuse %s', (line, message) => {
    expect(() => readOptions(line.split(' '))).toThrow(message);
  });
});
