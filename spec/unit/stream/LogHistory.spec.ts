import { NO_EPOCH } from '../../../lib/kafka/protocol/leaderEpoch';
import { LogHistory } from '../../../lib/stream/partition/LogHistory';

/** Starts at 10 after epoch 1. Epoch 2 has 10 to 19, and epoch 4 has 25 to 29. */
function history(): LogHistory {
  const read = new LogHistory(null, { nextOffset: 10, leaderEpoch: 1 });
  read.record(10, [{ epoch: 2, firstOffset: 8, nextOffset: 15 }]);
  read.record(15, [
    { epoch: 2, firstOffset: 15, nextOffset: 20 },
    { epoch: 4, firstOffset: 25, nextOffset: 30 },
  ]);
  return read;
}

function epochsIn(read: LogHistory, ...positions: readonly number[]): number[] {
  return positions.map((position) => read.epochBefore(position));
}

describe('LogHistory', () => {
  it('knows the epoch before each position that it has read up to, except in a gap between two epochs', () => {
    expect(epochsIn(history(), 10, 11, 20, 26, 30)).toEqual([1, 2, 2, 4, 4]);
    expect(new Set(epochsIn(history(), 9, 21, 25, 31))).toEqual(new Set([NO_EPOCH]));
  });

  it('returns the end offset of each epoch, and Infinity for epochs before its first one', () => {
    expect([1, 2, 3, 4].map((epoch) => history().endOf(epoch))).toEqual([10, 20, 20, 30]);
    expect(new LogHistory(null, { nextOffset: 10, leaderEpoch: 3 }).endOf(2)).toBe(Infinity);
  });

  it('replaces the epochs of offsets that are fetched again', () => {
    const read = history();
    read.record(12, [{ epoch: 5, firstOffset: 12, nextOffset: 14 }]);
    expect(epochsIn(read, 12, 13, 15, 30)).toEqual([2, 5, NO_EPOCH, NO_EPOCH]);
  });

  it('returns the history up to a position without changing the original', () => {
    const read = history();
    const upTo = (nextOffset: number): LogHistory => read.upTo({ nextOffset, leaderEpoch: 0 });
    expect(epochsIn(upTo(12), 10, 12, 13)).toEqual([1, 2, NO_EPOCH]);
    expect([upTo(10).epochBefore(10), upTo(5).epochBefore(5), read.epochBefore(30)]).toEqual([1, 0, 4]);
  });

  it('forgets old epochs', () => {
    const read = new LogHistory(null);
    for (let epoch = 0; epoch < 1000; epoch += 1) {
      read.record(epoch, [{ epoch, firstOffset: epoch, nextOffset: epoch + 1 }]);
    }
    expect(epochsIn(read, 1, 990)).toEqual([NO_EPOCH, 989]);
  });
});
