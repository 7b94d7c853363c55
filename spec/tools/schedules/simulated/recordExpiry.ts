import { OffsetStore } from '../../../../lib/testing/kafka/groups/OffsetStore';
import type { Fact } from '../check/History';

/**
 * Patches the embedded brokers to record each committed offset that expires. Polling with a client would not work: a
 * client cannot tell an expiry from a deletion, and the next commit would hide the expiry altogether.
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
