import { jobsReport } from '../../../bench/jobs/markdown';
import { JOBS, type Runner } from '../../../bench/jobs/plan';
import { PrintedOutput } from '../../../bench/jobs/PrintedOutput';
import { timeJob } from '../../../bench/jobs/timeJob';
import { verdictOf } from '../../../bench/limits';
import { readOptions } from '../../../bench/options';

async function reportOf(name: string, rounds: number | null, msOf: (runner: Runner) => number) {
  const job = JOBS.find((one) => one.name === name);
  if (job === undefined) throw new Error(`There is no job ${name}`);
  const result = await timeJob(
    job,
    rounds,
    (runner) => Promise.resolve(runner).then(msOf),
    () => {},
  );
  return jobsReport({ against: 'abc', peers: [], jobs: [result] });
}

describe('a timed job', () => {
  it('warms up the broker, and then starts each round with another runner', async () => {
    const order: Runner[] = [];
    await reportOf('consume-plain', 3, (runner) => order.push(runner));
    expect(order.join(' ')).toBe('now before now peer now peer before peer before now');
  });

  it('shows its ratios to the previous release and to the peer', async () => {
    const { details } = await reportOf(
      'consume-json',
      3,
      (runner) => ({ before: 80, now: 20, peer: 50 })[runner],
    );
    expect(details.join('\n').replace(/ +/g, ' ')).toContain(
      '| 1,000,000 × 3 | 20 (20) | 80 (80) | 50 (50) | kcat | 0.25 | 0.40 | 2.50 |',
    );
  });

  it.each([
    ['consume-plain', null, 109, 'within limit'],
    ['consume-plain', null, 111, 'past limit'],
    ['consume-plain', 3, 111, 'too short to tell'],
    ['require', 3, 111, 'past limit'],
  ])(
    '%s with %s rounds and %d percent of the time before is "%s", whatever the peer needs',
    async (name, rounds, now, verdict) => {
      const { checks } = await reportOf(name, rounds, (runner) => ({ before: 100, now, peer: 1 })[runner]);
      expect(checks.map(verdictOf)).toEqual([verdict]);
    },
  );

  it.each([
    ['before', 'before'],
    ['now', 'now'],
    ['peer', 'kafkajs'],
  ])('fails, and says why, if a run of "%s" fails', async (failing, who) => {
    const { checks, failures, details } = await reportOf('start', 1, (runner) => {
      if (runner === failing) throw new Error('read 0 of 1 messages');
      return 1;
    });
    expect(checks.map(verdictOf)).toEqual(['not measured']);
    expect(failures).toEqual([`start, ${who}: read 0 of 1 messages`]);
    expect(details.join('\n')).toContain('**RED**');
  });
});

describe('the output of a consume job', () => {
  const cell = { messages: 10, sizeBytes: 100 };

  it('may differ by the known extra bytes of a command', () => {
    const output = new PrintedOutput(cell);
    output.check('  10  1010', 0);
    expect(() => output.check('10 1120', 11)).not.toThrow();
    expect(() => output.check('10 1120', 0)).toThrow('printed 1120 bytes, but the first run printed 1010');
  });

  it.each([
    ['9 1010', 'printed 9 lines for 10 messages'],
    ['11 1111', 'printed 11 lines for 10 messages'],
    ['10 10', 'too few for the values'],
    ['', 'printed 0 lines'],
  ])('is refused with the counts "%s"', (counts, message) => {
    expect(() => new PrintedOutput(cell).check(counts, 0)).toThrow(message);
  });
});

describe('--jobs', () => {
  it.each([[[]], [['--against=main']]])('runs only the chosen jobs, and saves nothing, with %j', (args) => {
    expect(readOptions(['--jobs=seek,consume-json', ...args])).toMatchObject({
      parts: ['jobs'],
      jobs: [{ name: 'seek-at-start' }, { name: 'seek-later' }, { name: 'consume-json' }],
      isSaved: false,
    });
  });

  it.each([
    ['--jobs=sek', 'Unknown value "sek" of --jobs'],
    ['--jobs=seek --part=admin', '--jobs applies only to the part "jobs"'],
    ['--jobs=seek --cells=large', '--cells does not apply to the part "jobs"'],
  ])('refuses %s', (args, message) => {
    expect(() => readOptions(args.split(' '))).toThrow(message);
  });
});
