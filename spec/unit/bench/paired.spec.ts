import { TOPIC_KIND, type Cell } from '../../../bench/cells';
import type { Run } from '../../../bench/figures';
import { failsRun } from '../../../bench/limits';
import { readOptions } from '../../../bench/options';
import { alternate, alternateTimes } from '../../../bench/paired/alternate';
import { pairedChecksOf, timeCheckOf } from '../../../bench/paired/checks';
import { pairedReport } from '../../../bench/paired/markdown';
import { PREVIOUS_RELEASE } from '../../support/previousRelease';
import { meanRatioOf } from '../../../bench/paired/ratios';
import type { Pair, Side } from '../../../bench/paired/results';
import { processorTime, speed } from '../../../bench/throughput/medians';
import { randomOf } from '../../support/randomOf';

const BACKLOG: Cell = { ...TOPIC_KIND, messages: 1000 };
const LIVE: Cell = { ...BACKLOG, kind: 'live' };
const SUBJECT = { cell: BACKLOG, client: 'connector-await' } as const;
const RED = { red: 'read 0 of 1000 messages' };
const SLOWER = 'speed of connector-await with backlogs, now / before';
const COSTLIER = 'processor time of connector-await with backlogs, now / before';
const LARGER = 'peak memory of connector-await with backlogs, now / before';

const run = (steadyCpuMicros = 1, messagesPerSecond = 100, memory = 1): Run => ({
  steadyCpuMicros,
  messagesPerSecond,
  tookMs: 1,
  cpuMicros: 1,
  maxRssBytes: memory * 2 ** 27,
  brokerCpuMicros: 1,
  otherCores: 0,
});
const pair = (...now: Run[]): Pair => ({ ...SUBJECT, before: now.map(() => run()), now });

describe('the performance ratio against a baseline commit', () => {
  it('compares the runs of each round, so that a drifting machine adds no error', () => {
    const drifting = { ...pair(run(2), run(6)), before: [run(1), run(3)] };
    expect(meanRatioOf([drifting], processorTime)).toEqual({ value: 2, error: 0 });
  });

  it('is a geometric mean that weights all benchmark cases equally, however many rounds they have', () => {
    const ratio = meanRatioOf([pair(run(1), run(4)), pair(run(8), run(8), run(8), run(8))], processorTime);
    expect(ratio?.value).toBeCloseTo(4);
    expect(ratio?.error).toBeCloseTo(Math.LN2 / 2);
  });

  it('includes the processor time of live traffic, but not its speed', () => {
    const pairs: Pair[] = [pair(run(1, 50)), { ...pair(run(4)), cell: LIVE }];
    expect(meanRatioOf(pairs, speed)?.value).toBeCloseTo(0.5);
    expect(meanRatioOf(pairs, processorTime)?.value).toBeCloseTo(2);
  });

  it('is printed with the medians and the verdict', () => {
    const pairs = [pair(run(2, 50), run(2, 50))];
    const { summary, details } = pairedReport({ against: 'a', pairs });
    const text = details.join('\n');
    expect(summary[0]).toContain('0.50 times the speed, 2.0 times the processor time');
    expect(text).toMatch(/100 → 50 .*0\.500.*1\.00 → 2\.00.*2\.000.*128 → 128/);
    expect(text).toMatch(/geometric mean.*0\.500.*2\.000.*1\.000.*FAILED/);
  });
});

describe('the regression check of a consumer loop', () => {
  it.each<[string, Pair[], string[]]>([
    ['passes just within 10%', [pair(run(1.099, 90.1, 1.099))], []],
    ['passes an improvement', [pair(run(0.5, 200))], []],
    ['passes one bad case if the mean is within the limit', [pair(run(1.2)), pair(run(0.9))], []],
    ['fails for processor time', [pair(run(1.101))], [COSTLIER]],
    ['fails for speed', [pair(run(1, 89.9))], [SLOWER]],
    ['fails for peak memory', [pair(run(1, 100, 1.101))], [LARGER]],
    [
      'fails even if another loop has improved',
      [pair(run(1.2)), { ...pair(run(0.5)), client: 'connector-batches' }],
      [COSTLIER],
    ],
    [
      'fails for backlogs even if live traffic has improved',
      [pair(run(1.2)), { ...pair(run(0.5)), cell: LIVE }],
      [COSTLIER],
    ],
    [
      'fails for live traffic even if backlogs have improved',
      [pair(run(0.5)), { ...pair(run(1.2)), cell: LIVE }],
      ['processor time of connector-await with live traffic, now / before'],
    ],
    ['fails if a run has failed', [pair(run()), pair(run(), RED)], [SLOWER, COSTLIER, LARGER]],
    [
      'fails if a run of the baseline has failed',
      [{ ...pair(run()), before: [RED] }],
      [SLOWER, COSTLIER, LARGER],
    ],
    ['fails without runs', [pair()], [SLOWER, COSTLIER, LARGER]],
  ])('%s', (_, pairs, titles) => {
    const failed = pairedChecksOf(pairs).filter(failsRun);
    expect(failed.map(({ title }) => title)).toEqual(titles);
  });
});

describe('the benchmark rounds of a consumer loop', () => {
  it.each([
    ['alternate which version runs first', run(), 'before now now before before now'],
    ['end after a failed run', RED, 'before now'],
  ])('%s', async (_, now, order) => {
    const sides: Side[] = [];
    await alternate(SUBJECT.client, [BACKLOG], 3, (_cell, side) => {
      sides.push(side);
      return Promise.resolve(side === 'now' ? now : run());
    });
    expect(sides.join(' ')).toBe(order);
  });

  const unclear = (round: number): number => (round % 2 === 0 ? 1 : 1.21);
  it.each<[string, number | null, (round: number) => Run, number[]]>([
    ['are few if all means are clearly good', null, () => run(), [6, 6]],
    ['are few if one mean is clearly bad', null, (round) => run(2, 100 / unclear(round)), [6, 6]],
    [
      'go on to the maximum for backlogs while their speed is unclear',
      null,
      (round) => run(1, 100 / unclear(round)),
      [6, 30],
    ],
    ['go on for unclear live traffic alone', null, (round) => run(unclear(round), 50), [30, 6]],
    ['are exactly as many as were asked for', 9, () => run(), [9, 9]],
  ])('%s', async (_, rounds, now, expected) => {
    const pairs = await alternate(SUBJECT.client, [LIVE, BACKLOG], rounds, (_cell, side, round) =>
      Promise.resolve(side === 'now' ? now(round) : run()),
    );
    expect(pairs.map((one) => one.now.length)).toEqual(expected);
  });
});

describe('on a simulated noisy machine', () => {
  /** The two times of a round differ by 17% (standard deviation), and memory peaks at one of two levels. */
  async function fails(seed: number, time: number, memory: number): Promise<boolean> {
    const random = randomOf(seed);
    const normal = (): number => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
    const pairs = await alternate(SUBJECT.client, [LIVE, BACKLOG, BACKLOG], null, (_, side) => {
      const micros = Math.exp(0.12 * normal()) * (side === 'now' ? time : 1);
      const peak = (random() < 0.5 ? 1 : 1.18) * (side === 'now' ? memory : 1);
      return Promise.resolve(run(micros, 100 / micros, peak));
    });
    return pairedChecksOf(pairs).some(failsRun);
  }

  it.each([
    ['equal code passes', 1, 1, false],
    ['20% more time fails', 1.2, 1, true],
    ['20% more memory fails', 1, 1.2, true],
  ])('%s', async (_, time, memory, isFailure) => {
    const wrongSeeds: number[] = [];
    for (let seed = 1; seed <= 100; seed++)
      if ((await fails(seed, time, memory)) !== isFailure) wrongSeeds.push(seed);
    expect(wrongSeeds).toEqual([]);
  });
});

it.each([
  ['passes if it is as fast as before', 1, false],
  ['fails if it takes 20% longer', 1.2, true],
  ['fails if it reports no time', NaN, true],
])('a command on a machine that keeps slowing down %s', async (_, factor, isFailure) => {
  let machineMs = 100;
  const ms = await alternateTimes(null, (side) => {
    machineMs *= 1.15;
    return Promise.resolve(machineMs * (side === 'now' ? factor : 1));
  });
  expect(failsRun(timeCheckOf('groups', ms))).toBe(isFailure);
});

it('a full run compares with the previous release', () => {
  const options = readOptions([]);
  expect(options).toHaveProperty('parts', expect.arrayContaining(['regression', 'admin', 'jobs']));
  expect(options).toMatchObject({ against: PREVIOUS_RELEASE, rounds: null, isSaved: true });
});

describe('--against', () => {
  it('runs only the comparison, with live traffic and backlogs, and saves nothing', () => {
    const pairedCells = [{ kind: 'live' }, { kind: 'backlog' }, { kind: 'backlog' }];
    expect(readOptions(['--against=main'])).toMatchObject({
      against: 'main',
      parts: ['regression'],
      pairedCells,
      isSaved: false,
    });
  });

  it('takes cells, clients and rounds', () => {
    const options = readOptions([
      '--against=main',
      '--cells=large',
      '--clients=connector-await',
      '--rounds=4',
    ]);
    expect(options).toMatchObject({
      pairedCells: [{ name: 'large' }],
      clients: ['connector-await'],
      rounds: 4,
    });
  });

  it.each([
    ['--save', '--save cannot be combined with --against'],
    ['--clients=kafkajs', 'Unknown value "kafkajs" of --clients'],
  ])('refuses %s', (option, message) => {
    expect(() => readOptions(['--against=main', option])).toThrow(message);
  });
});
