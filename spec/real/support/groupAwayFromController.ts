import type { BasicCluster } from '../../support/cluster/TestCluster';
import { GroupOffsets } from '../../support/GroupOffsets';
import { waitFor } from '../../support/waitFor';

/** A group whose coordinator may stop: with KRaft, broker 1 is the only controller, and has to elect the next one. */
export function groupAwayFromController({ brokers }: Pick<BasicCluster, 'brokers'>): Promise<string> {
  let tried = 0;
  return waitFor(
    async () => {
      const group = `moving-${++tried}`;
      const { id } = await new GroupOffsets(brokers, group).coordinator();
      return id === 1 ? null : group;
    },
    { description: 'a group that broker 1 does not coordinate' },
  );
}
