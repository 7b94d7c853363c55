import { EVERY_KIND } from '../../support/group/everyKind';
import type { LocalMember } from '../../support/members/LocalMember';
import { report } from '../../support/report';
import {
  joinByName,
  startNamedCluster,
  untilCommittedAnew,
  type NamedCluster,
} from '../support/namedCluster';

/** As with a first name server that is dead. */
const SLOW_MS = 5_000;

async function startMembers(cluster: NamedCluster): Promise<LocalMember[]> {
  const members = await joinByName(cluster, EVERY_KIND);
  await untilCommittedAnew(cluster, members);
  return members;
}

async function reconnect(
  cluster: NamedCluster,
  members: readonly LocalMember[],
  what: string,
): Promise<void> {
  const startedMs = performance.now();
  cluster.become('hangs up');
  await untilCommittedAnew(cluster, members);
  report(`${what}: all members have committed again after ${Math.round(performance.now() - startedMs)} ms`);
  expect(members.flatMap(({ errors }) => errors)).toEqual([]);
}

/** Of the look-ups of one name, by all members together. */
function mostAtOnce({ names }: NamedCluster): number {
  return Math.max(...names.map((name) => name.mostAtOnce));
}

describe('every kind of member reads and commits again after its connections were cut', () => {
  it.each([SLOW_MS, Infinity])(
    'with look-ups of %d ms, of which one per name runs at a time',
    async (delayMs) => {
      await using cluster = await startNamedCluster('3.9.1');
      const members = await startMembers(cluster);
      for (const name of cluster.names) Object.assign(name, { delayMs, mostAtOnce: 0 });
      await reconnect(cluster, members, `look-ups of ${delayMs} ms`);
      expect(mostAtOnce(cluster)).toBe(1);
    },
  );

  it('while the name server is down', async () => {
    await using cluster = await startNamedCluster('3.9.1');
    const members = await startMembers(cluster);
    for (const name of cluster.names) name.answer = 'EAI_AGAIN';
    await reconnect(cluster, members, 'failing look-ups');
    for (const { logged } of members)
      expect(logged.warnings).toContainEqual(expect.stringContaining('look up'));
  });

  it('with slow look-ups and no known addresses, because the names did not exist for a while', async () => {
    await using cluster = await startNamedCluster('3.9.1');
    const members = await startMembers(cluster);
    const answers = cluster.names.map(({ answer }) => answer);
    for (const name of cluster.names) Object.assign(name, { answer: 'ENOTFOUND', lookUps: 0 });
    cluster.become();
    await cluster.group.until('repeated look-ups of the broker', () =>
      cluster.names.some(({ lookUps }, index) => index === 2 && lookUps > 3 * members.length),
    );
    cluster.names.forEach((name, index) => Object.assign(name, { answer: answers[index], delayMs: SLOW_MS }));
    await reconnect(cluster, members, 'slow look-ups without known addresses');
    expect(mostAtOnce(cluster)).toBe(1);
  });
});
