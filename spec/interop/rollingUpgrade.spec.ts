// From range to cooperative-sticky and back, one member at a time and under load, on real brokers.
import { cluster, LATEST, LONG_SESSION, tap, useTappedBroker } from '../real/support/coordinators';
import { LOADED, type LoadedGroup } from '../support/group/loadedGroup';
import type { Member } from '../support/group/Member';
import { FLAWLESS, NO_AUTO_COMMIT, TestGroup } from '../support/group/TestGroup';
import { memberScriptOf } from '../support/members/memberScriptOf';
import { Generations } from './support/Generations';
import { java, ours } from './support/stickyClients';

/** A commit whose members know no sticky assignor, and read only version 0 of a subscription. */
const BEFORE_STICKY = 'cb333b4';

type Stage = 'old' | 'both' | 'cooperative';

/** With `LATEST`, the leaders also have to read the user data of the other stages. */
const JOIN: Record<Stage, (group: LoadedGroup, name: string) => Promise<Member>> = {
  old: async (group, name) => {
    const script = await memberScriptOf(BEFORE_STICKY);
    return group.joinProcess({ name, script, properties: { ...LONG_SESSION, ...NO_AUTO_COMMIT, ...LATEST } });
  },
  both: ours('cooperative-sticky,range', LATEST),
  cooperative: ours('cooperative-sticky', LATEST),
};

/** Each new member of a pair, and the assignor that the pair then agrees on. */
const STEPS: readonly (readonly [Stage, string])[] = [
  ['old', 'range'],
  ['both', 'range'],
  ['both', 'cooperative-sticky'],
  ['cooperative', 'cooperative-sticky'],
  ['cooperative', 'cooperative-sticky'],
  ['both', 'cooperative-sticky'],
  ['both', 'cooperative-sticky'],
  ['old', 'range'],
  ['old', 'range'],
];

interface Step {
  /** The name of the member that was there before the new one. */
  readonly older: string;
  readonly assignor: string;
}

/** Replaces the older member of a pair again and again. Yields when the group has settled with the new one. */
async function* upgradeAndRollBack(group: LoadedGroup): AsyncGenerator<Step> {
  let older = { name: 'old', member: await JOIN.old(group, 'old') };
  await group.settle();
  await group.countFromNow();
  for (const [n, [stage, assignor]] of STEPS.entries()) {
    const name = `${stage}${n}`;
    const member = await JOIN[stage](group, name);
    await group.settle();
    yield { older: older.name, assignor };
    await group.leave(older.member);
    await group.settle();
    older = { name, member };
  }
}

describe.each(['3.9.1', '4.4.0'])('a rolling upgrade to cooperative-sticky and back on Kafka %s', (kafka) => {
  useTappedBroker(kafka);

  it('loses and repeats nothing while the members of each stage lead those of the next', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    using generations = new Generations(tap, group.name);
    for await (const { older, assignor } of upgradeAndRollBack(group)) {
      expect(generations.last).toEqual({ leader: older, assignor });
    }
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('loses and repeats nothing while a Java consumer with its default list leads', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    using generations = new Generations(tap, group.name);
    await java(kafka)(group, 'java');
    await group.settle();
    // Java prefers range, and the pair outvotes it.
    for await (const { assignor } of upgradeAndRollBack(group)) {
      expect(generations.last).toEqual({ leader: 'java', assignor });
    }
    expect(await group.flaws()).toEqual(FLAWLESS);
  });
});
