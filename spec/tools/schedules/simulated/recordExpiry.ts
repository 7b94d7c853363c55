import { OffsetStore } from '../../../../lib/testing/kafka/groups/OffsetStore';
import type { Fact } from '../check/History';

/**
 * Reports each offset that embedded brokers let expire. From outside, an expiry looks like a deletion, and the next commit
 * hides it.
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
