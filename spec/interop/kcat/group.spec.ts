// Groups of our members and kcat (librdkafka).
import { joinKcat } from '../../support/clients/joinKcat';
import { FLAWLESS, GroupScene } from '../../support/members/GroupScene';

describe('a group of our members and kcat', () => {
  it.each(['0.9.0.1', '3.9.1'])(
    'shares the partitions on embedded brokers of %s, whichever client leads, and loses and repeats nothing',
    async (kafka) => {
      await using scene = await GroupScene.embedded(kafka);
      await scene.leadInTurn(() => joinKcat(scene));
      expect(await scene.flaws()).toEqual(FLAWLESS);
    },
  );
});
