import type { ConsumerRebalanceListener, TopicPartition } from '../../../../lib';
import { delay } from '../../../../lib/common/delay';
import { keyOf } from '../../../../lib/common/partitionNames';
import type { Draw } from '../../../support/Draw';
import { nowMs } from '../check/History';
import type { Habits } from '../plan/Schedule';
import type { Calls } from './Calls';
import type { Recorder } from './recordEvents';
import type { Tasks } from './Tasks';

interface Surroundings {
  readonly calls: Calls;
  readonly tasks: Tasks;
  readonly draw: Draw;
  readonly record: Recorder;
  /**
   * Records which partitions the member owns. The listener calls this at the start of `beforeStartingFetchers`, because
   * newly assigned partitions count as owned from that moment.
   */
  readonly recordOwned: () => void;
}

/** Returns a rebalance listener that randomly waits, seeks, pauses, commits or throws. */
export function listenerOf(
  { slowMs, throwShare }: NonNullable<Habits['listener']>,
  { calls, tasks, draw, record, recordOwned }: Surroundings,
): ConsumerRebalanceListener {
  const listen = async (
    method: keyof ConsumerRebalanceListener,
    partitions: readonly TopicPartition[],
  ): Promise<void> => {
    const sinceMs = nowMs();
    if (slowMs > 0 && draw.chance(0.5)) await delay(draw.number(slowMs), tasks.calm);
    await calls.fromListener(partitions, sinceMs);
    if (tasks.calm.aborted || !draw.chance(throwShare)) return;
    record({ type: 'listener threw', method });
    throw new Error('a planned failure');
  };
  return {
    beforeReleasingPartitions(owned) {
      const all = [...owned].flatMap(([topic, numbers]) =>
        Array.from(numbers, (partition) => ({ topic, partition })),
      );
      record({ type: 'releasing', partitions: all.map(keyOf) });
      return tasks.add(listen('beforeReleasingPartitions', all));
    },
    beforeStartingFetchers(consumerId, all) {
      recordOwned();
      const own = [...all].flatMap(([topic, owners]) =>
        [...owners].flatMap(([partition, { consumer }]) =>
          consumer === consumerId ? { topic, partition } : [],
        ),
      );
      return tasks.add(listen('beforeStartingFetchers', own));
    },
  };
}
