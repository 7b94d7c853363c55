import { CELLS, isMainCell, type Cell } from '../../../bench/cells';
import type { ClientName } from '../../../bench/clientTable';
import { failsRun, verdictOf } from '../../../bench/limits';
import { readOptions } from '../../../bench/options';
import type { ClientResult } from '../../../bench/results';
import { throughputChecksOf } from '../../../bench/throughput/checks';
import { clientsIn } from '../../../bench/throughput/plan';
import { throughputSummary } from '../../../bench/throughput/summary';

const BACKLOGS = CELLS.filter(isMainCell);

function resultOf({ messages }: Cell, client: ClientName, messagesPerSecond: number): ClientResult {
  const figures = {
    messagesPerSecond,
    steadyCpuMicros: 0.714,
    maxRssBytes: 154 * 2 ** 20,
    tookMs: 1,
    cpuMicros: 1,
    brokerCpuMicros: 1,
    otherCores: 0,
  };
  return {
    client,
    messages,
    runs: [9.14, 123, 20].map((p99) => ({ ...figures, latencyMs: { p50: 2, p99, max: p99 } })),
  };
}

describe('the comparison with other clients', () => {
  const cells = BACKLOGS.map((cell) => ({
    ...cell,
    clients: [
      resultOf(cell, 'connector-batches', 1_570_000),
      resultOf(cell, 'franz-go', cell.codec === 'gzip' ? 41_645 : 15_700_000),
    ],
  }));

  it('includes franz-go and Java in every backlog case, and the Node clients in the uncompressed ones', () => {
    const cellsOf = (client: ClientName): Cell[] =>
      BACKLOGS.filter((cell) =>
        clientsIn(cell, { clients: null, isCore: false }).some(({ name }) => name === client),
      );
    expect(cellsOf('franz-go')).toHaveLength(10);
    expect(cellsOf('java')).toHaveLength(10);
    expect(cellsOf('kafkajs')).toMatchObject([{ codec: 'none' }, { codec: 'none' }]);
  });

  it.each([
    ['--core', ['workloads', 'throughput']],
    ['--clients=hot-key', ['workloads']],
    ['--cells=backlog,old', ['throughput', 'brokers']],
  ])('runs only the parts of the benchmark that %s applies to', (option, parts) => {
    const options = readOptions([option]);
    expect(options !== 'help' && new Set(options.parts)).toEqual(new Set(parts));
  });

  it('reports a mean without gzip, and does not fail the run for a missed goal', () => {
    const checks = throughputChecksOf(cells);
    expect(checks.find(({ title }) => title.includes('without gzip'))?.value).toBeCloseTo(0.1);
    expect(new Set(checks.map(verdictOf))).toEqual(new Set(['goal not reached']));
    expect(checks.filter(failsRun)).toEqual([]);
  });

  it('is summarized with two significant digits', () => {
    expect(throughputSummary(cells)[0]).toMatch(/ 1\.6M .* 0\.71 µs .* 150 MiB.* 0\.10 to 38 times/);
  });

  it('shows the p99 of the best and the worst round', () => {
    const live = CELLS.filter(({ kind }) => kind === 'live').map((cell) => ({
      ...cell,
      clients: [resultOf(cell, 'connector-await', 1), resultOf(cell, 'franz-go', 1)],
    }));
    expect(throughputSummary(live)[0]).toContain('(p99 of the rounds: 9.1 to 120 ms)');
  });
});
