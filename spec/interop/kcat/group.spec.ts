// Groups of our members and kcat (librdkafka).
import { joinKcat } from '../../support/clients/joinKcat';
import { onEmbeddedBrokers } from '../../support/group/loadedGroup';
import { leadInTurn } from '../../support/group/scenarios';
import { FLAWLESS } from '../../support/group/TestGroup';

describe('a group of our members and kcat', () => {
  it.each(['0.9.0.1', '3.9.1'])(
    'shares the partitions on embedded brokers of %s, whichever client leads, and loses and repeats nothing',
    async (kafka) => {
      await using group = await onEmbeddedBrokers(kafka);
      await leadInTurn(group, () => joinKcat(group));
      expect(await group.flaws()).toEqual(FLAWLESS);
    },
  );
});
