import { GroupCoordinator } from '../../../../lib/testing/kafka/groups/GroupCoordinator';
import type { Fact } from '../check/History';

/**
 * Patches the embedded brokers to record when they convert a group back to the classic protocol. No response shows that
 * conversion.
 */
export function recordDowngrades(record: (fact: Fact) => void): void {
  const downgrade = Reflect.get(GroupCoordinator.prototype, 'downgrade');
  GroupCoordinator.prototype.downgrade = function (this: GroupCoordinator, group) {
    record({ type: 'converted back' });
    return downgrade.call(this, group);
  };
}
