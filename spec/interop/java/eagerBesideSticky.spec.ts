// Sticky assignors in groups with Java consumers that give up all partitions in each rebalance, on real brokers.
import { cluster, LATEST, tap, useTappedBroker } from '../../real/support/coordinators';
import { LOADED } from '../../support/group/loadedGroup';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { comeAndGo } from '../support/comeAndGo';
import { Generations } from '../support/Generations';
import { MoveWatch, NO_MOVES } from '../support/MoveWatch';
import { java, ours } from '../support/stickyClients';

describe.each(['3.9.1', '4.4.0'])('on Kafka %s', (kafka) => {
  useTappedBroker(kafka);

  describe('a group with the eager assignor sticky', () => {
    it('moves the fewest partitions, led by Java and then by our member', async () => {
      expect(await comeAndGo('sticky', java(kafka, 'sticky'), ours('sticky'))).toEqual(FLAWLESS);
    });

    it('moves the fewest partitions, led by our member and then by Java', async () => {
      expect(await comeAndGo('sticky', ours('sticky', LATEST), java(kafka, 'sticky'))).toEqual(FLAWLESS);
    });
  });

  describe("a cooperative member beside Java's default list of assignors", () => {
    const assignor = 'cooperative-sticky';

    it.each(['java', 'ours'])('reads on what it keeps, with the leader %s', async (leader) => {
      await using group = await TestGroup.on(cluster, { ...LOADED, partitions: 12 });
      using generations = new Generations(tap, group.name);
      const early = leader === 'ours' ? await ours(assignor)(group, 'ours') : null;
      await java(kafka)(group, 'java');
      await group.settle();
      const member = early ?? (await ours(assignor)(group, 'ours'));
      await group.settle();

      const moves = new MoveWatch(group, [member]);
      for (const join of [ours(assignor), java(kafka)]) {
        const third = await join(group, 'third');
        expect(await moves.settle()).toEqual({ taken: 2, interrupted: [] });
        await group.leave(third);
        expect(await moves.settle()).toEqual(NO_MOVES);
        expect(generations.last).toEqual({ leader, assignor });
      }
      expect(await group.flaws()).toEqual(FLAWLESS);
    });
  });
});
