import type { CodecResult, MatrixCell } from '../tools/matrix/results';
import { redReasons, verdictsOf } from '../tools/matrix/verdict';
import { greenCell } from './support/greenCell';

const ZSTD: CodecResult = { produced: 100, delivered: 100, format: '2', fetch: 'v10' };
const RELEASES = ['0.8.1.1', '0.10.2.2', '2.8.2-zookeeper-3.6.4', '3.9.1'];

describe('a cell of the matrix', () => {
  it.each(RELEASES)('is green if everything was right for %s', (release) => {
    expect(redReasons(greenCell(release))).toEqual([]);
  });

  it.each<[string, Partial<MatrixCell>, string]>([
    ['without any message', { codecs: {} }, 'no message with the codec gzip'],
    ['with an error', { errors: ['a broker stops: no'] }, 'a broker stops: no'],
    ['whose brokers have another version', { kafka: '3.9.0' }, 'the brokers run Kafka 3.9.0'],
    ['whose brokers have an unknown version', { kafka: '' }, 'the brokers run Kafka unknown'],
    ['whose server has an unknown version', { zookeeper: '' }, 'the server is ZooKeeper unknown'],
    ['whose producer has another version', { producer: '0.8.2.2' }, 'the producer is from Kafka 0.8.2.2'],
    ['without a rebalance', { rebalances: 0 }, 'no rebalance'],
    ['without a message for the JVM member', { jvmDelivered: 0 }, 'no message for the JVM member'],
  ])('is red %s', (_, change, reason) => {
    expect(redReasons({ ...greenCell('3.9.1'), ...change })).toContain(reason);
  });

  it.each<[string, Partial<CodecResult>, string]>([
    ['was not delivered', { delivered: 0 }, 'no message with the codec zstd'],
    ['lacks one message', { delivered: 99 }, '99 of 100 messages with the codec zstd'],
    ['arrived in a converted format', { format: '1' }, 'the codec zstd arrived in format 1 instead of 2'],
    ['was sometimes converted', { format: '1, 2' }, 'the codec zstd arrived in format 1, 2 instead of 2'],
    ['was not observed', { format: '' }, 'the codec zstd arrived in format unknown instead of 2'],
  ])('is red if a codec %s', (_, change, reason) => {
    const cell = greenCell('3.9.1');
    const codecs = { ...cell.codecs, zstd: { ...ZSTD, ...change } };
    expect(redReasons({ ...cell, codecs })).toEqual([reason]);
  });

  it('is red if the ZooKeeper version is not the requested one', () => {
    const cell = { ...greenCell('2.8.2-zookeeper-3.6.4'), zookeeper: '3.5.9' };
    expect(redReasons(cell)).toEqual(['the server is ZooKeeper 3.5.9']);
  });
});

describe('the verdicts', () => {
  const cells = [greenCell('2.8.2'), greenCell('0.8.1.1')];

  it('are sorted by version, with a reason for a release without a cell and for a cell without jars', () => {
    expect(verdictsOf({ cells }, ['0.8.1.1', '0.10.2.2']).rows).toEqual([
      { release: '0.8.1.1', cell: cells[1], reasons: [] },
      { release: '0.10.2.2', cell: null, reasons: ['it was not run'] },
      { release: '2.8.2', cell: cells[0], reasons: ['its jars are missing'] },
    ]);
  });

  it('name the versions of Kafka and ZooKeeper that no cell covers', () => {
    expect(verdictsOf({ cells: [] }, []).lacks).toEqual([
      ...['0.8.1.1', '0.8.2.2', '0.9.0.1', '0.10.2.2'].map((kafka) => `Kafka ${kafka}`),
      ...['0.11.0.3', '1.1.1', '2.8.2', '3.9.1'].map((kafka) => `Kafka ${kafka}`),
      ...['3.4.6', '3.5', '3.6 or 3.7', '3.8', '3.9', '3.10'].map((zookeeper) => `ZooKeeper ${zookeeper}`),
    ]);
    const { lacks } = verdictsOf({ cells: [...cells, { ...greenCell('3.9.1'), zookeeper: '3.7.2' }] }, []);
    expect(lacks.filter((lack) => /3\.(7|9\.1)/.test(lack))).toEqual([]);
    expect(lacks).toContain('ZooKeeper 3.9');
  });
});
