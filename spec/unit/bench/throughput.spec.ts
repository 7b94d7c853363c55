import { CELLS, isMainCell, TOPIC_KIND, type Cell } from '../../../bench/cells';
import { clientNamed, type ClientName } from '../../../bench/clientTable';
import { verdictOf } from '../../../bench/limits';
import { peersReport } from '../../../bench/nodePeers/markdown';
import { fastestIn } from '../../../bench/nodePeers/measurePeers';
import { LABELS, PEER_CELLS } from '../../../bench/nodePeers/plan';
import { readOptions } from '../../../bench/options';
import type { ClientResult } from '../../../bench/results';
import { peerRatiosOf, throughputChecksOf } from '../../../bench/throughput/checks';
import { ratioText, speedText, throughputReport } from '../../../bench/throughput/markdown';
import { clientsIn, roundsIn, withMaxRounds } from '../../../bench/throughput/plan';
import { throughputSummary } from '../../../bench/throughput/summary';

const BACKLOGS = CELLS.filter(isMainCell);
const namesOf = (cells: readonly Cell[]): string[] => cells.map(({ name }) => name).toSorted();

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

describe('the release gate', () => {
  const gate = { clients: null, rounds: null, isCompared: false };

  it('runs this package once in each cell without a limit', () => {
    expect(readOptions(['--part=throughput'])).toMatchObject(gate);
    const others = CELLS.filter((cell) => clientsIn(cell, gate).length * roundsIn(cell, gate) !== 1);
    expect(others.map(({ name }) => name)).toEqual(['keys', 'backlog-100-none', 'seeks']);
    const clients = CELLS.flatMap((cell) => clientsIn(cell, gate));
    expect(clients.filter(({ program }) => program !== 'connector')).toEqual([]);
  });

  it('runs enough for a verdict on each limit', () => {
    const cells = CELLS.map((cell) => ({
      ...cell,
      clients: clientsIn(cell, gate)
        .map(({ name }) => resultOf(cell, name, 1))
        .map((result) => ({ ...result, runs: result.runs.slice(0, roundsIn(cell, gate)) })),
    }));
    expect(throughputChecksOf(cells).map(verdictOf)).toEqual(Array(3).fill('within limit'));
  });
});

describe('the comparison with other clients', () => {
  const cells = BACKLOGS.map((cell) => ({
    ...cell,
    clients: [
      resultOf(cell, 'connector-batches', 1_570_000),
      resultOf(cell, 'franz-go', cell.codec === 'gzip' ? 41_645 : 15_700_000),
    ],
  }));

  it.each(['connector-batches', 'franz-go', 'java'] as const)(
    'measures %s once in each backlog',
    (client) => {
      const inThroughput = BACKLOGS.filter((cell) =>
        clientsIn(cell, { clients: null, isCompared: true }).some(({ name }) => name === client),
      );
      const inPeers = LABELS.some(([name]) => name === client) ? PEER_CELLS : [];
      const measured = namesOf([...inThroughput, ...inPeers]);
      expect(measured).toEqual(namesOf(BACKLOGS));
      expect(measured).toHaveLength(10);
    },
  );

  it.each([
    ['--compare', ['peers', 'throughput', 'workloads', 'brokers', 'threads', 'load']],
    ['--clients=hot-key', ['workloads']],
    ['--cells=backlog,old', ['throughput', 'brokers']],
  ])('runs only the parts of the benchmark that %s applies to', (option, parts) => {
    const options = readOptions([option]);
    expect(options !== 'help' && new Set(options.parts)).toEqual(new Set(parts));
  });

  it('has no limit', () => {
    expect(throughputChecksOf(cells)).toEqual([]);
  });

  it('reports the ratios of the cells and clients that have run', () => {
    const partial = CELLS.filter(({ kind }) => kind === 'large' || kind === 'live').map((cell) => ({
      ...cell,
      clients: [resultOf(cell, 'connector-decoder', 1), resultOf(cell, 'franz-go', 1)],
    }));
    expect(peerRatiosOf(partial).map(({ title, value }) => [title.split(':')[0], value])).toEqual([
      ['large', 1],
    ]);
  });

  const cell = { ...TOPIC_KIND, name: 'backlog-100-lz4', codec: 'lz4', messages: 1 } as const;

  it.each([
    ['--compare', 9],
    ['--clients=connector-batches,franz-go', 9],
    ['--clients=connector-batches,java', 3],
    ['--compare --rounds=2', 2],
    ['--compare --rounds=9 --save', 9],
    ['--compare --part=threads --rounds=2 --save', 2],
  ])('with %s has %d rounds', (args, rounds) => {
    const options = readOptions(args.split(' '));
    expect(options !== 'help' && roundsIn(cell, options)).toBe(rounds);
  });

  it('stops only the other clients early, and only by default', () => {
    const clients = (['connector-await', 'franz-go', 'java', 'kafkajs'] as const).map(clientNamed);
    expect(clients.map((one) => withMaxRounds(one, null).maxRounds)).toEqual([undefined, undefined, 3, 3]);
    expect(clients.map((one) => withMaxRounds(one, 5))).toEqual(clients);
  });

  it.each(['--clients=franz-go --rounds=8', '--compare --part=peers --quick'])(
    'is not saved with %s',
    (args) => {
      expect(() => readOptions([...args.split(' '), '--save'])).toThrow('at least 9 rounds');
    },
  );

  it('tunes a Node client with the fastest of its own candidates', () => {
    const tried = [2, 3, 1].map((size) => ({ ...resultOf(cell, 'kafkajs-tuned', size), settings: { size } }));
    const clients = [resultOf(cell, 'platformatic-tuned', 9), ...tried];
    expect(fastestIn({ ...cell, clients }, 'kafkajs-tuned')).toEqual({ size: 3 });
  });

  it.each([
    [1, 4],
    [4, 1],
  ])('quotes the smaller lead if defaults reach %d and tuned settings %d', (plain, tuned) => {
    const clients = [
      resultOf(cell, 'connector-batches', 8),
      resultOf(cell, 'kafkajs', plain),
      resultOf(cell, 'kafkajs-tuned', tuned),
    ];
    const { summary } = peersReport({ peers: [], sweeps: [], cells: [{ ...cell, clients }] });
    expect(summary[0]).toContain('is 2.0 times as fast as kafkajs,');
  });

  it('has two significant digits', () => {
    const clients = [resultOf(cell, 'connector-batches', 1_570_000), resultOf(cell, 'franz-go', 41_645)];
    expect(speedText({ ...cell, clients }, 'connector-batches')).toBe('1.6M, 150 MiB');
    expect(ratioText({ ...cell, clients }, 'franz-go')).toBe('38 (1.0)');
  });

  it('leaves the speed of an uncompressed backlog to the part "peers"', () => {
    expect(throughputSummary(cells)).toEqual([
      expect.stringMatching(/^From a compressed \D+0\.10 to 38 times\D+$/),
    ]);
  });

  it('shows the p99 of the best and the worst round', () => {
    const live = CELLS.filter(({ kind }) => kind === 'live').map((cell) => ({
      ...cell,
      clients: [resultOf(cell, 'connector-await', 1), resultOf(cell, 'franz-go', 1)],
    }));
    const { details } = throughputReport({ peers: [], rounds: 3, cells: live });
    expect(details.join('\n')).toContain('| 20 (9.1 to 120) |');
  });
});
