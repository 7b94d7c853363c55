import { GroupScene } from '../support/members/GroupScene';
import { playGroup } from '../support/members/playGroup';

describe('a group in a separate ZooKeeper', () => {
  it.each(['4.0.0', '4.4.0'])(
    'loses nothing on Kafka %s, and repeats only what a killed member had not committed',
    async (kafka) => {
      await using scene = await GroupScene.real(kafka, 'zookeeper');
      expect(await playGroup(scene)).toMatchObject({ missing: [], unexplained: [], errors: [] });
    },
  );
});
