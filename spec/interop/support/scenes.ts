import { joinScala } from '../../support/clients/joinScala';
import type { Reading } from '../../support/group/Member';
import { replacePairs } from '../../support/group/scenarios';
import type { TestGroup } from '../../support/group/TestGroup';
import type { JvmRelease } from '../../support/jvm/JvmMember';

/** What happens to a group of Node members and Scala members of one release. */
export type Scene = (group: TestGroup, release: JvmRelease) => Promise<void>;

/** Members of both kinds join and leave, and one of each kind is killed. The readings alternate between Scala and Node. */
function play(
  group: TestGroup,
  release: JvmRelease,
  [first, second, third, fourth]: readonly [Reading, Reading, Reading, Reading],
  between?: () => Promise<void>,
): Promise<void> {
  const scala = (reading: Reading) => () => joinScala(group, { ...reading, release });
  const node = (reading: Reading) => () => group.joinProcess(reading);
  return replacePairs(group, [scala(first), node(second), scala(third), node(fourth)], between);
}

/** Two topics, with several streams of each. */
export const staticTopics: Scene = async (group, release) => {
  const left = `${group.name}.left`;
  const right = `${group.name}.right`;
  await group.createTopics({ [left]: 5, [right]: 4 });
  await play(group, release, [
    { topics: { [left]: 2, [right]: 1 } },
    { topics: { [left]: 1, [right]: 2 } },
    { topics: { [left]: 1, [right]: 3 } },
    { topics: { [left]: 3 } },
  ]);
};

/** Each member has the same number of streams for both topics, which members before 0.10.2 require for roundrobin. */
export const equalSubscriptions: Scene = async (group, release) => {
  const left = `${group.name}.left`;
  const right = `${group.name}.right`;
  await group.createTopics({ [left]: 5, [right]: 4 });
  const both = (streams: number): Reading => ({ topics: { [left]: streams, [right]: streams } });
  await play(group, release, [both(2), both(1), both(1), both(3)]);
};

/** A white list with a literal dot, a black list, members with fixed topics, and a topic that is created later. */
export function filters(dot: '\\.' | '[.]'): Scene {
  return async (group, release) => {
    const topic = (rest: string): string => `${group.name}${rest}`;
    const text = group.name.replaceAll('.', dot);
    await group.createTopics({ [topic('.x1')]: 4, [topic('.y')]: 3, [topic('-x')]: 2 });
    const white: Reading = {
      filter: { whitelist: `${text}${dot}x.*, ${text}-none`, streams: 2 },
      matches: [topic('.x1'), topic('.x2')],
    };
    // All topics of this group except those that start with ".x".
    const black: Reading = {
      filter: { blacklist: `(?!${text}).*|${text}${dot}x.*` },
      matches: [topic('.y'), topic('-x')],
    };
    const fixed: Reading = { topics: { [topic('.x1')]: 1, [topic('-x')]: 1 } };
    await play(group, release, [white, black, black, white], async () => {
      const [jvm, node] = await Promise.all([
        joinScala(group, { ...fixed, release }),
        group.joinProcess(fixed),
      ]);
      await group.settle();
      await group.createTopics({ [topic('.x2')]: 3 });
      await group.settle();
      await Promise.all([group.leave(jvm), group.leave(node)]);
      await group.settle();
    });
  };
}

/**
 * JVM members of 1.1.1 write each backslash of their regex twice and read it back that way, so they miss topics with an
 * escaped dot. Our members must interpret those registrations the same way, and their own correctly.
 */
export const doubleEscapes: Scene = async (group, release) => {
  const dotted = `${group.name}.x`;
  const plain = `${group.name}-x`;
  await group.createTopics({ [dotted]: 3, [plain]: 4 });
  const filter = { whitelist: `${group.name.replaceAll('.', '[.]')}(\\.x|-x)`, streams: 2 };
  const [jvm, , node] = await Promise.all([
    joinScala(group, { filter, matches: [plain], release }),
    joinScala(group, { filter, matches: [plain], release }),
    group.joinProcess({ filter, matches: [dotted, plain] }),
  ]);
  await group.settle();
  await group.joinProcess({ filter, matches: [dotted, plain] });
  await group.settle();
  await group.leave(node);
  await group.settle();
  await group.kill(jvm);
  await group.settle();
};

/** JVM members that own a share, but cannot read from these brokers. */
export const silentPeers: Scene = async (group, release) => {
  const left = `${group.name}.left`;
  const right = `${group.name}.right`;
  await group.createTopics({ [left]: 5, [right]: 4 });
  const [node, jvm, secondJvm] = await Promise.all([
    group.joinProcess({ topics: { [left]: 2, [right]: 1 } }),
    joinScala(group, { topics: { [left]: 1, [right]: 2 }, release, isSilent: true }),
    joinScala(group, { topics: { [left]: 1, [right]: 1 }, release, isSilent: true }),
  ]);
  await group.settle();
  await group.joinProcess({ topics: { [right]: 2 } });
  await group.settle();
  await group.leave(jvm);
  await group.settle();
  await group.leave(node);
  await group.joinProcess({ topics: { [left]: 1 } });
  await group.settle();
  await group.kill(secondJvm);
  await group.settle();
};
