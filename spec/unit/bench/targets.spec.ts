import type { Run } from '../../../bench/figures';
import { targetsMarkdown } from '../../../bench/targets/markdown';
import { TOPIC_KIND } from '../../../bench/targets/plan';
import type { JoinResult, JoinRun, SpeedResult } from '../../../bench/targets/results';
import { longestSilenceMs, parseDelivery } from '../../../bench/targets/silence';
import { verdictsOf } from '../../../bench/targets/verdicts';

describe('the longest silence', () => {
  const between100And200 = (...lines: string[]): number =>
    longestSilenceMs(
      lines.flatMap((line) => parseDelivery(line) ?? []),
      100,
      200,
    );

  it('is that of the worst partition, even if others deliver meanwhile', () => {
    expect(between100And200('0 7 100', '1 3 110', '1 4 140', 'a log line', '0 8 170', '1 5 180')).toBe(70);
  });

  it('does not depend on which member reports first', () => {
    expect(between100And200('0 3 150', '0 1 110', '0 2 150')).toBe(40);
  });

  it('does not end with a repeated message', () => {
    expect(between100And200('0 1 110', '0 1 150', '0 2 160')).toBe(50);
  });

  it('counts in full if it overlaps the period, and otherwise not at all', () => {
    expect(between100And200('0 1 190', '0 2 900')).toBe(710);
    expect(between100And200('0 1 10', '0 2 110')).toBe(100);
    expect(between100And200('0 1 0', '0 2 100', '0 3 160', '0 4 200', '0 5 900')).toBe(60);
  });

  it('is not measured if messages were skipped', () => {
    expect(() => between100And200('4 1 110', '4 3 120')).toThrow('skipped offsets 2 to 2 of partition 4');
  });
});

describe('the targets', () => {
  const RED = { red: 'no broker\nits log' };
  const silences = (...values: number[]): JoinRun[] => values.map((joinMs) => ({ joinMs, aloneMs: 10 }));
  const join = (connector: JoinRun[], java = silences(49, 49, 900)): JoinResult => ({
    partitions: 12,
    runs: { connector, kafkajs: silences(1, 50, 50), java },
  });
  const run = (messagesPerSecond: number): Run => ({
    messagesPerSecond,
    steadyCpuMicros: 1,
    cpuMicros: 1,
    maxRssBytes: 1,
    brokerCpuMicros: 1,
    otherCores: 0,
  });
  const speed = (ours: Run): SpeedResult => ({
    target: { title: 'Faster', ours: 'connector-await', theirs: 'kafkajs', atLeast: 3, messages: 9 },
    cell: {
      ...TOPIC_KIND,
      messages: 9,
      clients: [
        { client: 'connector-await', messages: 9, runs: [ours] },
        { client: 'kafkajs', messages: 9, runs: [run(100)] },
      ],
    },
  });
  const met = (joins: JoinResult[], speeds: SpeedResult[]): boolean[] =>
    verdictsOf({ joins, speeds }).map(({ isMet }) => isMet);

  it('compare the median silence with that of each peer', () => {
    expect(met([join(silences(20, 50, 400))], [])).toEqual([true, false]);
  });

  it('compare the ratio of the speeds with the lowest one allowed', () => {
    expect(met([], [speed(run(300)), speed(run(299))])).toEqual([true, false]);
  });

  it('are missed if a run of either client has failed', () => {
    expect(met([join([...silences(1, 1), RED])], [speed(RED)])).toEqual([false, false, false]);
    expect(met([join(silences(1), [RED])], [])).toEqual([true, false]);
  });

  it('are stated on the page, each with its result', () => {
    const machine = { cores: 2, processor: 'x', memoryGib: 8, system: 'Linux', node: '20', java: '17' };
    const page = targetsMarkdown({
      date: '2026-01-02',
      commit: 'abc',
      command: 'npm run bench',
      rounds: 3,
      tookMinutes: 5,
      machine: { ...machine, loadBefore: [], loadAfter: [] },
      joins: [join(silences(20, 30, 70), [RED])],
      speeds: [speed(run(250))],
    }).replaceAll(/ +/g, ' ');
    expect(page).toContain('than with kafkajs | 30 ms against 50 ms | met |');
    expect(page).toContain('| Faster: a ratio of at least 3 | 2.500 | **MISSED** |');
    expect(page).toContain('| 12 | connector | 30 | 20 to 70 | 10 |');
    expect(page).toContain('| 12 | KafkaConsumer (Java) | **RED: no broker** |');
  });
});
