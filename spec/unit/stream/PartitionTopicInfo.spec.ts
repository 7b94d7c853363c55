import { ConnectorError } from '../../../lib/common/errors';
import { keyOf } from '../../../lib/common/partitionNames';
import type { PartitionTopicInfo } from '../../../lib/stream/partition/PartitionTopicInfo';
import { feed, infoOf, queueOf } from './support/parts';

/** Stores a position if necessary, as a commit does. */
function commit(info: PartitionTopicInfo, nextOffset: number): boolean {
  if (!info.commits.needs(nextOffset)) return false;
  info.commits.stored(nextOffset, info.reader.seekCount);
  return true;
}

describe('PartitionTopicInfo', () => {
  const queue = queueOf();

  it('starts at the committed offset, if there is one', () => {
    const known = infoOf(queue, { stored: 7 });
    expect([
      known.fetch.offset,
      known.reader.deliveredOffset,
      known.reader.processedOffset,
      known.commits.storedOffset,
    ]).toEqual([7, 7, 7, 7]);
    const unknown = infoOf(queue, { stored: null });
    expect([unknown.fetch.offset, unknown.reader.deliveredOffset, unknown.reader.processedOffset]).toEqual([
      null,
      null,
      null,
    ]);
    expect(keyOf(known)).toBe('orders/0');
  });

  it('never lowers the position in markProcessed, and ignores a message delivered before a seek', () => {
    const info = infoOf(queue, { stored: 7 });
    info.reader.markProcessed(9);
    info.reader.markProcessed(8);
    expect(info.reader.processedOffset).toBe(9);
    info.reader.markDelivered(10);
    info.seek(3);
    info.reader.markProcessed();
    expect(info.reader.processedOffset).toBe(3);
  });

  it('does not commit a position twice, and commits a lower one only after a seek', () => {
    const info = infoOf(queue, { stored: 7 });
    expect([commit(info, 7), commit(info, 6), commit(info, 9), commit(info, 8), commit(info, 9)]).toEqual([
      ...[false, false, true, false, false],
    ]);
    info.seek(3);
    expect([commit(info, 9), commit(info, 3), commit(info, 2), commit(info, 4)]).toEqual([
      false,
      true,
      false,
      true,
    ]);
  });

  it('tracks which positions failed commits may have stored, until a commit succeeds', () => {
    const info = infoOf(queue, { stored: 7 });
    info.commits.notStored(9);
    expect([7, 8, 9, null].map((offset) => info.commits.mayHaveStored(offset))).toEqual([
      true,
      false,
      true,
      false,
    ]);
    expect(info.commits.isAhead).toBe(true);
    info.seek(7);
    expect(info.commits.needs(7)).toBe(true); // 9 may be stored
    expect(commit(info, 7)).toBe(true);
    expect([info.commits.mayHaveStored(9), info.commits.isAhead]).toEqual([false, false]);
  });

  it('allows a lower commit after a seek, even if a commit from before the seek finishes later', () => {
    const info = infoOf(queue, { stored: 7 });
    const { seekCount } = info.reader;
    info.seek(3);
    info.commits.stored(20, seekCount);
    expect([info.commits.storedOffset, info.commits.needs(4), info.commits.needs(20)]).toEqual([
      20,
      true,
      false,
    ]);
  });

  it('clears a failure and earlier offset resets on a seek', () => {
    const info = infoOf(queue);
    info.fail(new ConnectorError('MESSAGE_TOO_LARGE', 'for a spec'));
    info.fetch.refused();
    info.fetch.refused();
    expect(info.fetch.outOfRangeOffset).toBe(0);
    info.seek(9);
    expect([info.failure, info.fetch.outOfRangeOffset, info.fetch.offset]).toEqual([null, null, 9]);
    const reset = infoOf(queue, { stored: null });
    reset.reset(4, reset.reader.history);
    expect(reset.fetch.status).toBe('reset');
    reset.seek(9);
    expect(reset.fetch.status).toBe('valid');
  });

  it('continues after the delivered messages when the fetched ones are discarded', () => {
    const info = infoOf(queue, { stored: 7 });
    feed(info, 13);
    info.reader.markDelivered(9);
    info.enter('draining');
    info.enter('stopped');
    expect(info.fetch.offset).toBe(9);
  });

  it('resumes at the processed or committed offset of an earlier claim, and allows a lower commit after a seek in that claim', () => {
    const positions = ({ fetch, reader }: PartitionTopicInfo): unknown[] => [
      fetch.offset,
      reader.deliveredOffset,
      reader.processedOffset,
    ];
    const before = infoOf(queue, { stored: 7 });
    before.reader.markProcessed(9);
    before.reader.markDelivered(10);
    const after = infoOf(queue, { stored: 7 });
    after.continueFrom(before);
    expect(positions(after)).toEqual([9, 9, 9]);

    commit(before, 10); // by commitOffsets(), so it counts as consumed
    const committed = infoOf(queue, { stored: 10 });
    committed.continueFrom(before);
    expect(positions(committed)).toEqual([10, 10, 10]);
    expect(committed.commits.needs(8)).toBe(false);

    before.seek(3);
    const back = infoOf(queue, { stored: 10 });
    back.continueFrom(before);
    expect(positions(back)).toEqual([3, 3, 3]);
    expect(back.commits.needs(4)).toBe(true);

    const nowhere = infoOf(queue, { stored: null });
    nowhere.continueFrom(infoOf(queue, { stored: null }));
    expect(positions(nowhere)).toEqual([null, null, null]);
  });
});
