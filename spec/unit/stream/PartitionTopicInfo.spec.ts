import { keyOf } from '../../../lib/common/partitionNames';
import { BlockingQueue } from '../../../lib/stream/BlockingQueue';
import type { PartitionTopicInfo } from '../../../lib/stream/PartitionTopicInfo';
import { infoOf } from './support/parts';

/** Stores a position if necessary, as a commit does. */
function commit(info: PartitionTopicInfo, nextOffset: number): boolean {
  if (!info.needsCommit(nextOffset)) return false;
  info.stored(nextOffset, info.jumps);
  return true;
}

describe('PartitionTopicInfo', () => {
  const queue = new BlockingQueue(2);

  it('starts at the stored position, if there is one', () => {
    const known = infoOf(queue, { stored: 7 });
    expect([known.fetchOffset, known.deliveredOffset, known.processedOffset, known.storedOffset]).toEqual([
      7, 7, 7, 7,
    ]);
    const unknown = infoOf(queue, { stored: null });
    expect([unknown.fetchOffset, unknown.deliveredOffset, unknown.processedOffset]).toEqual([
      null,
      null,
      null,
    ]);
    expect(keyOf(known)).toBe('orders/0');
  });

  it('counts a message as processed only forwards, and only in the revision of its delivery', () => {
    const info = infoOf(queue, { stored: 7 });
    info.processed(9, info.revision);
    info.processed(8, info.revision);
    expect(info.processedOffset).toBe(9);
    const before = info.revision;
    info.jump(3);
    info.processed(10, before);
    expect(info.processedOffset).toBe(3);
  });

  it('stores no position twice and none that goes back, except after a jump', () => {
    const info = infoOf(queue, { stored: 7 });
    expect([commit(info, 7), commit(info, 6), commit(info, 9), commit(info, 8), commit(info, 9)]).toEqual([
      ...[false, false, true, false, false],
    ]);
    info.jump(3);
    expect([commit(info, 9), commit(info, 3), commit(info, 2), commit(info, 4)]).toEqual([
      false,
      true,
      false,
      true,
    ]);
  });

  it('knows which positions may be stored after failed commits, until one succeeds', () => {
    const info = infoOf(queue, { stored: 7 });
    info.notStored(9);
    expect([7, 8, 9, null].map((offset) => info.mayHaveStored(offset))).toEqual([true, false, true, false]);
    expect(info.isAhead).toBe(true);
    info.jump(7);
    expect(info.needsCommit(7)).toBe(true); // 9 may be stored
    expect(commit(info, 7)).toBe(true);
    expect([info.mayHaveStored(9), info.isAhead]).toEqual([false, false]);
  });

  it('does not let a commit from before a jump limit the later ones', () => {
    const info = infoOf(queue, { stored: 7 });
    const { jumps } = info;
    info.jump(3);
    info.stored(20, jumps);
    expect([info.storedOffset, info.needsCommit(4), info.needsCommit(20)]).toEqual([20, true, false]);
  });

  it('clears a failure and earlier resets with a jump', () => {
    const info = infoOf(queue);
    info.outOfRangeOffset = 4;
    info.resetsInARow = 1;
    info.jump(9);
    expect([info.failure, info.outOfRangeOffset, info.resetsInARow, info.fetchOffset]).toEqual([
      null,
      null,
      0,
      9,
    ]);
  });

  it('continues after the delivered messages when the fetched ones are discarded', () => {
    const info = infoOf(queue, { stored: 7 });
    info.fetchOffset = 20;
    info.deliveredOffset = 9;
    info.discardFetched();
    expect(info.fetchOffset).toBe(9);
  });

  it('continues after the processed or committed position of an earlier claim, and may go back if that one could', () => {
    const positions = ({ fetchOffset, deliveredOffset, processedOffset }: PartitionTopicInfo): unknown[] => [
      ...[fetchOffset, deliveredOffset, processedOffset],
    ];
    const before = infoOf(queue, { stored: 7 });
    before.processed(9, before.revision);
    before.deliveredOffset = 10;
    const after = infoOf(queue, { stored: 7 });
    after.continueFrom(before);
    expect(positions(after)).toEqual([9, 9, 9]);

    commit(before, 10); // by commitOffsets(), so it counts as consumed
    const committed = infoOf(queue, { stored: 10 });
    committed.continueFrom(before);
    expect(positions(committed)).toEqual([10, 10, 10]);
    expect(committed.needsCommit(8)).toBe(false);

    before.jump(3);
    const back = infoOf(queue, { stored: 10 });
    back.continueFrom(before);
    expect(positions(back)).toEqual([3, 3, 3]);
    expect(back.needsCommit(4)).toBe(true);

    const nowhere = infoOf(queue, { stored: null });
    nowhere.continueFrom(infoOf(queue, { stored: null }));
    expect(positions(nowhere)).toEqual([null, null, null]);
  });
});
