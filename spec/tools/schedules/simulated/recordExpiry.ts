import { OffsetStore } from '../../../../lib/testing/kafka/groups/OffsetStore';
import type { Fact } from '../check/History';

/**
 * Patches the embedded brokers to record each offset that expires. A client could not tell an expiry from a deletion,
 * and would miss the expiry altogether after the next commit.
 */
export function recordExpiry(record: (fact: Fact) => void): void {
  const removeIf = Reflect.get(OffsetStore.prototype, 'removeIf');
  OffsetStore.prototype.removeIf = function (this: OffsetStore, group, isDue) {
    for (const [topic, partitions] of this.topicsOf(group)) {
      for (const [n, stored] of partitions) {
        if (stored.offset >= 0 && isDue(topic, stored))
          record({ type: 'offset expired', partition: `${topic}/${n}`, offset: stored.offset });
      }
    }
    removeIf.call(this, group, isDue);
  };
}
