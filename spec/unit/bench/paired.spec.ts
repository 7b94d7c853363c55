import { TOPIC_KIND, type Cell } from '../../../bench/cells';
import type { Run } from '../../../bench/figures';
import { failsRun } from '../../../bench/limits';
import { readOptions } from '../../../bench/options';
import { alternate } from '../../../bench/paired/alternate';
import { pairedChecksOf } from '../../../bench/paired/checks';
import { pairedText } from '../../../bench/paired/markdown';
import { LOOPS } from '../../../bench/paired/plan';
import { meanRatioOf } from '../../../bench/paired/ratios';
import type { Pair, Side } from '../../../bench/paired/results';
import { processorTime, speed } from '../../../bench/throughput/medians';

const BACKLOG: Cell = { ...TOPIC_KIND, messages: 1000 };
const SUBJECT = { cell: BACKLOG, client: 'connector-await' } as const;
const RED = { red: 'read 0 of 1000 messages' };
const SLOWER = 'speed of connector-await, now / before';
const COSTLIER = 'processor time of connector-await, now / before';

const run = (steadyCpuMicros = 1, messagesPerSecond = 100): Run => ({
  steadyCpuMicros,
  messagesPerSecond,
  tookMs: 1,
  cpuMicros: 1,
  maxRssBytes: 2 ** 27,
  brokerCpuMicros: 1,
  otherCores: 0,
});
const pair = (...now: Run[]): Pair => ({ ...SUBJECT, before: now.map(() => run()), now });

describe('the ratio to a commit', () => {
  it('compares the runs of each round, so that a drifting machine adds no error', () => {
    const drifting = { ...pair(run(2), run(6)), before: [run(1), run(3)] };
    expect(meanRatioOf([drifting], processorTime)).toEqual({ value: 2, error: 0 });
  });

  it('is a geometric mean in which a repeated cell weighs no more than another', () => {
    const ratio = meanRatioOf([pair(run(1), run(4)), pair(run(8), run(8), run(8), run(8))], processorTime);
    expect(ratio?.value).toBeCloseTo(4);
    expect(ratio?.error).toBeCloseTo(Math.LN2 / 2);
  });

  it('has the processor time of live traffic, but not its speed', () => {
    const pairs: Pair[] = [pair(run(1, 50)), { ...pair(run(4)), cell: { ...BACKLOG, kind: 'live' } }];
    expect(meanRatioOf(pairs, speed)?.value).toBeCloseTo(0.5);
    expect(meanRatioOf(pairs, processorTime)?.value).toBeCloseTo(2);
  });

  it('is printed with the medians and the verdict', () => {
    const pairs = [pair(run(2, 50), run(2, 50))];
    const text = pairedText({ commits: { before: 'a', now: 'b' }, pairs });
    expect(text).toMatch(/100 → 50 .*0\.500.*1\.00 → 2\.00.*2\.000.*128 → 128.*still over 10% worse/);
    expect(text).toMatch(/geometric mean.*0\.500.*2\.000.*1\.000.*FAILED/);
  });
});

describe('the verdict on a loop', () => {
  it.each<[string, Pair[], string[]]>([
    ['passes just within 5%', [pair(run(1.049, 95.1))], []],
    ['passes an improvement', [pair(run(0.5, 200))], []],
    ['passes one bad cell if the mean holds', [pair(run(1.2)), pair(run(0.9))], []],
    ['fails for processor time', [pair(run(1.051))], [COSTLIER]],
    ['fails for speed', [pair(run(1, 94.9))], [SLOWER]],
    [
      'is not helped by another loop',
      [pair(run(1.1)), { ...pair(run(0.5)), client: 'connector-batches' }],
      [COSTLIER],
    ],
    ['fails if a run has failed', [pair(run()), pair(run(), RED)], [SLOWER, COSTLIER]],
    ['fails if a run of the commit has failed', [{ ...pair(run()), before: [RED] }], [SLOWER, COSTLIER]],
    ['fails without runs', [pair()], [SLOWER, COSTLIER]],
  ])('%s', (_, pairs, titles) => {
    const failed = pairedChecksOf(pairs).filter(failsRun);
    expect(failed.map(({ title }) => title)).toEqual(titles);
  });
});

describe('the rounds of a cell', () => {
  it.each([
    ['swap the order of the sides', run(1.09, 91), 'before now now before'],
    [
      'are repeated once for 11% more processor time',
      run(1.11),
      'before now now before before now now before',
    ],
    ['are repeated once for 11% less speed', run(1, 89), 'before now now before before now now before'],
    ['end after a failed run', RED, 'before now'],
  ])('%s', async (_, now, order) => {
    const sides: Side[] = [];
    const result = await alternate(SUBJECT, 2, (side) => {
      sides.push(side);
      return Promise.resolve(side === 'now' ? now : run());
    });
    expect(sides.join(' ')).toBe(order);
    expect(result.now).toEqual(Array(sides.length / 2).fill(now));
  });
});

describe('--against', () => {
  it('runs each loop with live traffic and backlogs by default', () => {
    const cells = [{ kind: 'live' }, { kind: 'backlog' }, { kind: 'backlog' }];
    expect(readOptions(['--against=main'])).toMatchObject({ against: 'main', clients: LOOPS, cells });
  });

  it('takes cells, clients and rounds', () => {
    const options = readOptions([
      '--against=main',
      '--cells=large',
      '--clients=connector-await',
      '--rounds=4',
    ]);
    expect(options).toMatchObject({ cells: [{ name: 'large' }], clients: ['connector-await'], rounds: 4 });
  });

  it.each([
    ['--save', '--save cannot be combined with --against'],
    ['--clients=kafkajs', 'Unknown value "kafkajs" of --clients'],
  ])('refuses %s', (option, message) => {
    expect(() => readOptions(['--against=main', option])).toThrow(message);
  });
});
