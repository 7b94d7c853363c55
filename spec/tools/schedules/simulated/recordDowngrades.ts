import { GroupCoordinator } from '../../../../lib/testing/kafka/groups/GroupCoordinator';
import type { Fact } from '../check/History';

/** Reports each group that embedded brokers convert back to the classic protocol. No response shows that. */
export function recordDowngrades(record: (fact: Fact) => void): void {
  const downgrade = Reflect.get(GroupCoordinator.prototype, 'downgrade');
  GroupCoordinator.prototype.downgrade = function (this: GroupCoordinator, group) {
    record({ type: 'converted back' });
    return downgrade.call(this, group);
  };
}
