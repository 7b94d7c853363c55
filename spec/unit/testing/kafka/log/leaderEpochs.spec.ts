import type { PartitionLog } from '../../../../../lib/testing/kafka/log/PartitionLog';
import { batchOf } from '../support/records';
import { ALL, newLog } from './support/logs';

/** Offsets 0 to 3 in epoch 0, none in epoch 1, 4 and 5 in epoch 2, and none yet in epoch 4. */
function logWithEpochs(): PartitionLog {
  const log = newLog('3.9');
  log.append(batchOf(['a', 'b']), 7);
  log.append(batchOf(['c', 'd']), 7);
  log.beginEpoch(1);
  log.beginEpoch(2);
  log.append(batchOf(['e', 'f']), 7);
  log.beginEpoch(4);
  return log;
}

function endsOf(log: PartitionLog): (string | null)[] {
  return [-1, 0, 1, 2, 3, 4, 5].map((epoch) => {
    const end = log.endOfEpoch(epoch);
    return end && `${end.leaderEpoch} ends at ${end.endOffset}`;
  });
}

describe('the leader epochs of a log', () => {
  it('end where the next one starts; one without messages counts as the one before', () => {
    expect(endsOf(logWithEpochs())).toEqual([
      null,
      '0 ends at 4',
      '0 ends at 4',
      '2 ends at 6',
      '2 ends at 6',
      '4 ends at 6',
      null,
    ]);
  });

  it('end at the start of the log once their messages are deleted', () => {
    const log = logWithEpochs();
    log.deleteBefore(5);
    expect(log.firstEpoch).toBe(2);
    expect(endsOf(log).slice(1, 4)).toEqual(['0 ends at 5', '1 ends at 5', '2 ends at 6']);
  });

  it('are lost with their messages in a truncation', () => {
    const log = logWithEpochs();
    log.truncate(2);
    log.beginEpoch(5);
    expect(log.append(batchOf(['x']), 7).baseOffset).toBe(2);
    expect(endsOf(log).slice(1)).toEqual([...Array<string>(5).fill('0 ends at 2'), '5 ends at 3']);
    expect(log.measure(0, ALL).sizeBytes).toBe(batchOf(['a', 'b']).length + batchOf(['x']).length);
  });
});

describe('a log', () => {
  it('can end only between its batches', () => {
    const log = logWithEpochs();
    log.deleteBefore(3);
    expect([0, 1, 2, 3, 4, 5, 6, 7].filter((offset) => log.canEndAt(offset))).toEqual([3, 4, 6]);
  });

  it('does not change its copy', () => {
    const log = logWithEpochs();
    const before = log.read(0, ALL, 2);
    const copy = log.copy();
    log.truncate(2);
    log.beginEpoch(5);
    log.append(batchOf(['x']), 7);
    expect(copy.read(0, ALL, 2)).toEqual(before);
    expect(endsOf(copy)).toEqual(endsOf(logWithEpochs()));
  });
});
