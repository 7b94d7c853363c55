import { onRealBrokers } from '../support/group/loadedGroup';
import { joinLeaveKill } from '../support/group/scenarios';
import { FLAWLESS } from '../support/group/TestGroup';

describe('a group in a separate ZooKeeper', () => {
  it.each(['4.0.0', '4.4.0'])(
    'loses nothing on Kafka %s, and repeats only what a killed member had not committed',
    async (kafka) => {
      await using group = await onRealBrokers(kafka, 'zookeeper');
      await joinLeaveKill(group);
      expect(await group.end()).toEqual(FLAWLESS);
    },
  );
});
