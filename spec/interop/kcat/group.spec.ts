// Groups of our members and kcat (librdkafka).
import { joinKcat } from '../../support/clients/joinKcat';
import { startCluster } from '../../support/cluster/startCluster';
import { LOADED } from '../../support/group/loadedGroup';
import { leadInTurn } from '../../support/group/scenarios';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';

describe('a group of our members and kcat', () => {
  it.each(['0.9.0.1', '3.9.1'])(
    'shares the partitions on embedded brokers of %s, whichever client leads, and loses and repeats nothing',
    async (kafka) => {
      await using cluster = await startCluster({ on: 'embedded', kafka, brokers: 2 });
      await using group = await TestGroup.on(cluster, LOADED);
      await leadInTurn(group, () => joinKcat(group));
      expect(await group.flaws()).toEqual(FLAWLESS);
    },
  );
});
