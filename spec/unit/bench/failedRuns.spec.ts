import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { TOPIC_KIND, type Cell } from '../../../bench/cells';
import type { ClientName } from '../../../bench/clientTable';
import type { Run } from '../../../bench/figures';
import type { Check } from '../../../bench/limits';
import { migrationReport } from '../../../bench/migration/markdown';
import { chartSvg } from '../../../bench/nodePeers/chart';
import { peersReport } from '../../../bench/nodePeers/markdown';
import { UsageError, type Part } from '../../../bench/options';
import { gateReport } from '../../../bench/page';
import { pairedReport } from '../../../bench/paired/markdown';
import { rebalanceReport } from '../../../bench/rebalance/markdown';
import { rebalancePlanOf } from '../../../bench/rebalance/plan';
import type { CellResult, Report } from '../../../bench/results';
import { SavedPages, savedSectionsOf } from '../../../bench/SavedPages';
import { targetsReport } from '../../../bench/targets/markdown';
import { threadsReport } from '../../../bench/threads/markdown';
import { throughputReport } from '../../../bench/throughput/markdown';
import { FACTS } from './support/facts';

const GOOD: Run = {
  tookMs: 1,
  messagesPerSecond: 100,
  steadyCpuMicros: 1,
  cpuMicros: 1,
  maxRssBytes: 2 ** 27,
  brokerCpuMicros: 1,
  otherCores: 0,
  latencyMs: { p50: 2, p99: 9, max: 9 },
};
const RED = { red: 'no messages\nthe log of the client' };
const BACKLOG: Cell = { ...TOPIC_KIND, messages: 1 };
const LIMIT: Check = { title: 'pause', target: { bound: 'at most', limit: 1 }, value: 1, digits: 0 };

function cellOf(changes: Partial<Cell>, runs: Partial<Record<ClientName, Run[]>>): CellResult {
  const clients = Object.entries(runs).map(([client, own]) => ({
    client: client as ClientName,
    messages: 1,
    runs: own,
  }));
  return { ...BACKLOG, ...changes, clients };
}

const distant = (...runs: Run[]): CellResult => cellOf({ name: 'distant' }, { 'connector-batches': runs });
const compared = (...cells: CellResult[]): Report => throughputReport({ peers: [], rounds: 3, cells });

describe('a failed benchmark run', () => {
  const group = { changes: [], busyCores: 1 };
  const join = { aloneMs: 1, joinMs: 1 };
  const groups = {
    'zookeeper-eager': RED,
    'zookeeper-cooperative': group,
    coordinator: group,
    java: group,
    consumer: group,
    'java-consumer': group,
  };

  it.each<[Part, string[], Report, string]>([
    [
      'brokers',
      ['latest', 'gate'],
      compared(distant(GOOD, RED, RED)),
      'distant, connector, batches(), in 2 of 3 runs',
    ],
    [
      'throughput',
      ['latest', 'gate'],
      compared(
        cellOf(
          {},
          { 'connector-foreach': [GOOD], 'connector-foreach-100': [GOOD], 'connector-await': [RED] },
        ),
      ),
      'backlog-100-none, connector, for await',
    ],
    [
      'threads',
      ['latest', 'gate'],
      threadsReport({ rounds: 1, cells: [cellOf({ name: 'computing' }, { 'work-scala-1': [RED] })] }),
      'computing, Scala connector, one thread',
    ],
    [
      'peers',
      ['latest', 'gate'],
      peersReport({ peers: [], sweeps: [], cells: [cellOf({}, { 'franz-go': [RED] })] }),
      'backlog-100-none, franz-go',
    ],
    [
      'peers',
      ['latest', 'gate'],
      peersReport({ peers: [], sweeps: [cellOf({}, { 'connector-batches': [RED] })], cells: [] }),
      'backlog-100-none (trial of settings), connector, batches()',
    ],
    [
      'rebalance',
      ['groups', 'gate'],
      rebalanceReport({ ...FACTS, plan: rebalancePlanOf(true, 1), groups, assignor: [] }),
      'connector, ZooKeeper, eager',
    ],
    [
      'migration',
      ['groups', 'gate'],
      migrationReport({ ...FACTS, rounds: 1, groups: { zookeeper: { switches: [] }, kafka: RED } }),
      'offsets in Kafka',
    ],
    [
      'targets',
      ['groups', 'gate'],
      targetsReport({
        ...FACTS,
        rounds: 1,
        joins: [{ partitions: 12, runs: { connector: [join], kafkajs: [RED], java: [join] } }],
        backlog: distant(GOOD),
      }),
      'a join with 12 partitions, kafkajs',
    ],
    [
      'targets',
      ['groups', 'gate'],
      targetsReport({ ...FACTS, rounds: 1, joins: [], backlog: cellOf({}, { 'connector-batches': [RED] }) }),
      'backlog-100-none, connector, batches()',
    ],
    [
      'regression',
      ['gate'],
      pairedReport({
        against: 'a',
        pairs: [{ cell: BACKLOG, client: 'connector-await', before: [GOOD], now: [RED] }],
      }),
      'backlog-100-none, connector, for await, in 1 of 2 runs',
    ],
  ])('of "%s" is listed in %j (%#)', (part, pages, report, subject) => {
    const listed = [...savedSectionsOf(part, true, FACTS, report)].map(([page, section]) => [
      page,
      section.split('\n').filter((line) => /^- \*\*FAILED|the log of the client/.test(line)),
    ]);
    expect(listed).toEqual(pages.map((page) => [page, [`- **FAILED:** ${subject}: no messages`]]));
  });

  it('replaces a summary whose range would leave its cell out', () => {
    const tiny = (run: Run): CellResult =>
      cellOf({ name: 'tiny-none' }, { 'connector-batches': [run], 'franz-go': [GOOD] });
    const pageWith = (run: Run): string | undefined =>
      savedSectionsOf('workloads', true, FACTS, compared(tiny(GOOD), tiny(run))).get('latest');
    expect(pageWith(GOOD)).toContain('times as fast as');
    expect(pageWith(RED)).not.toContain('times as fast as');
  });

  it('shows in the table of live latency, even if the other rounds have passed', () => {
    const live = cellOf({ kind: 'live' }, { 'connector-await': [GOOD, RED, GOOD], 'franz-go': [GOOD] });
    const text = compared(live).details.join('\n').replace(/ +/g, ' ');
    expect(text).toContain('| connector, for await | **RED** | **RED** |');
    expect(text).toContain('| franz-go | 2.0 (2.0) | 9.0 (9.0) |');
  });

  it("keeps its client's line in the chart", () => {
    const cells = [cellOf({}, { 'connector-batches': [GOOD, RED], 'franz-go': [GOOD] })];
    const svg = chartSvg({ ...FACTS, peers: [], cells });
    expect(svg).toMatch(/>this package<.*width="0".*>FAILED<.*>franz-go<.*width="170".*>100, 130 MiB</s);
    expect(svg).not.toContain('NaN');
  });
});

describe('the saved benchmark pages', () => {
  const GATE = '# Verdicts\n\n## admin\n\n| pause | at most 1 | within limit |\n';
  const FIGURES = '# Figures\n\n## admin\n\n10 ms\n';
  let folder: string;
  const read = (page: string): Promise<string> => readFile(path.join(folder, `${page}.md`), 'utf8');
  const saveGate = (part: Part, run: Run, checks: Check[] = [], isFinal = true): Promise<void> =>
    new SavedPages(folder, part, false).save(FACTS, gateReport(checks, [distant(run)]), isFinal);

  beforeEach(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'bench-pages-'));
    for (const [page, text] of Object.entries({ gate: GATE, latest: FIGURES, costs: FIGURES }))
      await writeFile(path.join(folder, `${page}.md`), text);
  });
  afterEach(() => rm(folder, { recursive: true }));

  it('list a failure in a part without limits until a later run has passed to its end', async () => {
    await saveGate('brokers', RED);
    await saveGate('brokers', GOOD, [], false);
    await saveGate('workloads', GOOD);
    expect(await read('gate')).toMatch(/within limit \|\n\n## brokers\n\n- \*\*FAILED:\*\* distant, [^|]*$/);

    await saveGate('brokers', GOOD);
    expect([await read('gate'), await read('latest')]).toEqual([GATE, FIGURES]);
  });

  it('keep a failure next to the verdicts, which a run that checks no limit does not remove', async () => {
    await saveGate('throughput', RED, [LIMIT]);
    await saveGate('throughput', GOOD);
    expect(await read('gate')).toMatch(/## throughput\n\n- \*\*FAILED:.*within limit/s);
  });

  it('replace the verdicts with the error that has ended a part, and keep the earlier figures', async () => {
    await new SavedPages(folder, 'admin', false).saveError(FACTS, new Error('no rows'));
    expect(await read('gate')).toMatch(
      /^# Verdicts\n\n## admin\n\n- \*\*FAILED:\*\* the part did not finish: Error: no rows\n\nMeasured [^|]*$/,
    );
    expect(await read('costs')).toBe(FIGURES);
  });

  it('add that error to what the part has saved so far', async () => {
    const pages = new SavedPages(folder, 'brokers', true);
    await pages.save(FACTS, compared(distant(RED)), false);
    await pages.saveError(FACTS, new Error('no cluster'));
    const both = /- \*\*FAILED:\*\* distant, .*\n- \*\*FAILED:\*\* .*no cluster\n/;
    expect(await read('gate')).toMatch(both);
    expect(await read('latest')).toMatch(both);
    expect(await read('latest')).toContain('### Speed and memory');
  });

  it('do not change for invalid arguments', async () => {
    await new SavedPages(folder, 'admin', false).saveError(FACTS, new UsageError('no such commit'));
    expect(await read('gate')).toBe(GATE);
  });
});
