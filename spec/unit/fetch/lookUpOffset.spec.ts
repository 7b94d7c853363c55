import { setMaxListeners } from 'node:events';

import { ConnectorError } from '../../../lib/common/errors';
import type { TopicPartition } from '../../../lib/common/types';
import { lookUpOffset, TimestampsUnavailable } from '../../../lib/fetch/lookUpOffset';
import { askedTogether, offsetsOf } from '../../../lib/fetch/offsetSource';
import { builtInCodecs } from '../../../lib/kafka/compression/codecs';
import { clusterOf, values } from './support/parts';
import { ScriptedBroker } from './support/ScriptedBroker';
import { SegmentedLog, type Segment } from './support/SegmentedLog';

const AT = { topic: 'orders', partition: 0 };
const EMPTIED: Segment = { emptiedAtMs: 150 };

async function lookUp(log: SegmentedLog, partition = 0): Promise<number | ConnectorError> {
  const result = await lookUpOffset({ ...AT, partition }, 100, log.source);
  return ConnectorError.is(result) ? result : result.offset;
}

describe.each([1, 7])('lookUpOffset, for the time 100, with ListOffsets v%d', (version) => {
  // An emptied segment spans 10 offsets.
  it.each<[string, Segment[], number, number?]>([
    ['the first segment is emptied', [EMPTIED, [150, 160]], 10],
    ['a middle segment is emptied', [[10, 20], EMPTIED, [30, 100, 160]], 13],
    ['several segments are emptied', [{ emptiedAtMs: 15 }, [10, 20], EMPTIED, [150]], 22],
    ['timestamps are out of order', [[10, 20], EMPTIED, [150, ...Array<number>(40).fill(15), 160]], 12],
    ['markers follow the last message', [EMPTIED, [10, 10, 10, 150, 'marker', 'marker', 'marker']], 13],
    ['a gap follows the last message', [EMPTIED, [10, 150], EMPTIED], 11],
    ['the first messages have no timestamps', [EMPTIED, [-1, -1, 150]], 12],
    [
      'the new messages of a segment are deleted',
      [
        [150, 10],
        [20, 160],
      ],
      3,
      1,
    ],
    [
      'the newest message is deleted',
      [
        [190, 10],
        [20, 160],
      ],
      3,
      1,
    ],
    ['all new messages are deleted', [[190, 10], [20]], 3, 1],
    ['all messages behind an emptied segment are older', [EMPTIED, [10, 20]], 12],
    ['only markers are left', [EMPTIED, ['marker', 'marker']], 12],
  ])('finds the offset if %s', async (...[, segments, offset, start = 0]) => {
    expect(await lookUp(new SegmentedLog(segments, { version, start }))).toBe(offset);
  });

  it('fails if the messages have no timestamps', async () => {
    const error = await lookUp(new SegmentedLog([[-1, -1]], { version }));
    expect(error).toBeInstanceOf(TimestampsUnavailable);
    expect(error).toMatchObject({ name: 'ConnectorError', code: 'BROKER_ERROR' });
    expect(String(error)).toContain('have no timestamps');
  });

  it('needs few requests if all messages are older', async () => {
    const log = new SegmentedLog([[10, 20]], { version });
    expect(await lookUp(log)).toBe(2);
    expect(log.requests).toEqual([
      100,
      'largest',
      ...(version === 7 ? ['newest'] : [100, 'smallest', 'fetch']),
    ]);
  });

  it('does not read a long log, and shares its requests with other searches', async () => {
    const segments = [Array.from({ length: 99 }, (_, n) => n), EMPTIED, [150]];
    const [alone, shared] = [
      new SegmentedLog(segments, { version }),
      new SegmentedLog(segments, { version }),
    ];
    expect(await lookUp(alone)).toBe(109);
    expect(alone.requests.length).toBeLessThan(25);
    expect(await Promise.all([0, 1, 2].map((partition) => lookUp(shared, partition)))).toEqual([
      109, 109, 109,
    ]);
    expect(shared.requests).toEqual(alone.requests);
  });

  it('returns an earlier offset rather than scanning an unlimited number of messages', async () => {
    const log = new SegmentedLog([EMPTIED, [...Array<number>(99).fill(10), 150]], { version });
    expect(await lookUp(log)).toBe(90);
  });

  it('fails on a corrupt message without suggesting a nextOffset', async () => {
    const error = await lookUp(new SegmentedLog([EMPTIED, ['damaged', 150]], { version }));
    expect(error).toMatchObject({ code: 'BROKER_ERROR', cause: { code: 'MESSAGE_CORRUPT' } });
    expect(error).not.toHaveProperty('context.nextOffset');
  });

  describe.each([[[]], [[10, 20]]])('in the log %j', (old: number[]) => {
    it.each([0, 1, 2, 3])('does not skip a message that arrives before request %d', async (arrival) => {
      const segment = [...old];
      const before = (request: number): undefined => {
        if (request === arrival) segment.push(200);
      };
      expect(await lookUp(new SegmentedLog([segment], { version, before }))).toBe(old.length);
    });
  });

  it('returns an error or the correct offset, never a wrong one, if any request finds the leader gone', async () => {
    const lost = new ConnectorError('BROKER_UNREACHABLE', 'no leader', { ...AT, brokerCode: 0 });
    const segments = [Array<number>(12).fill(10), EMPTIED, [150]];
    const healthy = new SegmentedLog(segments, { version });
    await lookUp(healthy);
    for (const [failing, what] of healthy.requests.entries()) {
      const before = (request: number) => (request === failing ? lost : undefined);
      expect(await lookUp(new SegmentedLog(segments, { version, before }))).toBe(
        what === 'newest' ? 22 : lost,
      );
    }
  });

  it('rejects if the connection fails', async () => {
    const broken = new ConnectorError('BROKER_ERROR', 'a malformed response', { broker: 'b:1' });
    const before = (): never => {
      throw broken;
    };
    await expect(lookUp(new SegmentedLog([], { version, before }))).rejects.toBe(broken);
  });
});

it('lookUpOffset finds a message despite out-of-order timestamps if the broker reports the largest timestamp', async () => {
  expect(await lookUp(new SegmentedLog([EMPTIED, [10, 150, 20]], { version: 7 }))).toBe(11);
});

it('simultaneous offset lookups share a request, and a second lookup for the same partition goes into another', async () => {
  const requests: string[][] = [];
  const list = askedTogether<TopicPartition>((questions) => {
    requests.push(Array.from(questions, ([key, { query }]) => `${key} ${query}`));
    for (const { resolve } of questions.values()) resolve({ offset: 0, leaderEpoch: 0, timestampMs: 0 });
    return Promise.resolve();
  });
  await Promise.all(
    [0, 1].flatMap((partition) => [10, 20].map((time) => list({ topic: 't', partition }, time))),
  );
  expect(requests).toEqual([
    ['t/0 10', 't/1 10'],
    ['t/0 20', 't/1 20'],
  ]);
});

describe('lookUpOffset, in a cluster', () => {
  it('looks up many offsets at once, and fails without a leader, after an error, and when it is stopped', async () => {
    await using broker = await ScriptedBroker.start();
    broker.produce('orders', 0, ...values(9));
    broker.log('orders', 0).deleteBelow(4);
    broker.log('orders', 1).listErrorCode = 6;
    const cluster = clusterOf([broker]);
    const stopping = new AbortController();
    setMaxListeners(Infinity, stopping.signal); // as a connector does
    const source = offsetsOf(cluster, {
      isolationLevel: 'read_uncommitted',
      codecs: builtInCodecs,
      signal: stopping.signal,
    });
    try {
      const many = await Promise.all(Array.from({ length: 20 }, () => lookUpOffset(AT, 'smallest', source)));
      expect(many).toMatchObject(many.map(() => ({ offset: 4 })));
      expect(await lookUpOffset(AT, 'largest', source)).toMatchObject({ offset: 9 });
      for (const partition of [1, 5])
        expect(await lookUpOffset({ ...AT, partition }, 'largest', source)).toMatchObject({
          code: 'BROKER_UNREACHABLE',
          retriable: true,
        });
      stopping.abort();
      await expect(lookUpOffset(AT, 'smallest', source)).rejects.toMatchObject({ name: 'AbortError' });
    } finally {
      cluster.close();
    }
  });
});
