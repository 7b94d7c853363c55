import { LATEST } from '../../real/support/coordinators';
import { joinJava } from '../../support/clients/joinJava';
import { startCluster } from '../../support/cluster/startCluster';
import { LOADED } from '../../support/group/loadedGroup';
import { leadInTurn } from '../../support/group/scenarios';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { CONSUMER, CONSUMER_RELEASES, protocolOf } from '../support/consumerProtocol';
import { isFull } from '../../support/isFull';

interface Cell {
  /** The release of Java's consumer. */
  readonly consumer: string;
  readonly kafka: string;
}

const CELLS: readonly Cell[] = [
  { consumer: '0.9.0.1', kafka: '0.9.0.1' },
  { consumer: '0.10.2.2', kafka: '0.10.2.2' },
  { consumer: '1.1.1', kafka: '1.1.1' },
  { consumer: '3.9.1', kafka: '3.9.1' },
  { consumer: '4.4.0', kafka: '3.9.1' },
];
const ALWAYS = ['0.10.2.2', '4.4.0'];

describe('a group of our members and Java consumers', () => {
  it.each(CELLS.filter(({ consumer }) => isFull() || ALWAYS.includes(consumer)))(
    'shares the partitions with Java $consumer on embedded brokers of $kafka, whichever client leads, and loses and repeats nothing',
    async ({ consumer, kafka }) => {
      await using cluster = await startCluster({ on: 'embedded', kafka, brokers: 2 });
      await using group = await TestGroup.on(cluster, LOADED);
      await leadInTurn(group, () => joinJava(group, consumer));
      expect(await group.flaws()).toEqual(FLAWLESS);
    },
  );

  it.each(isFull() ? CONSUMER_RELEASES : ['4.4.0'])(
    'shares the partitions on Kafka %s while consumers with group.protocol=consumer come and go',
    async (kafka) => {
      await using cluster = await startCluster({ on: 'real', kraft: true, kafka, brokers: 2 });
      await using group = await TestGroup.on(cluster, LOADED);
      // The broker has to take over a group that our member leads, which it refuses if an assignment has user data.
      let ours = await group.join({ properties: LATEST });
      await group.settle(ours);
      await group.countFromNow();
      for (let turn = 0; turn < (isFull() ? 3 : 1); turn += 1) {
        const java = await joinJava(group, '4.4.0', CONSUMER);
        await group.settle(ours, java);
        await ours.stop();
        await group.settle(java);
        ours = await group.join({ properties: LATEST });
        const newer = await group.join({ properties: { ...LATEST, ...CONSUMER } });
        await group.settle(ours, java, newer);
        await java.stop();
        await group.settle(ours, newer);
        expect(await protocolOf(group)).toBe('consumer');
        await newer.stop();
        await group.settle(ours);
      }
      expect(await group.flaws()).toEqual(FLAWLESS);
    },
  );
});
