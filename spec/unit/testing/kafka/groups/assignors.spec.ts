import fc from 'fast-check';

import { ASSIGNORS, type Subscriber } from '../../../../../lib/testing/kafka/groups/consumer/assignors';

const NAMES = ['a', 'b', 'c'];

const topicsWith = (...counts: number[]) =>
  counts.map((partitionCount, index) => ({
    name: NAMES[index] ?? '',
    topicId: NAMES[index] ?? '',
    partitionCount,
  }));

function subscriber(id: string, topics: readonly string[], instanceId: string | null = null): Subscriber {
  return { id, instanceId, topics: new Set(topics), target: new Set() };
}

function uniform(members: readonly Subscriber[], counts: readonly number[]): Subscriber[] {
  const topics = topicsWith(...counts).filter(({ name }) =>
    members.some((member) => member.topics.has(name)),
  );
  return ASSIGNORS.uniform(members, topics).map(({ member, partitions }) => ({
    ...member,
    target: new Set(partitions),
  }));
}

const counts = fc.array(fc.integer({ min: 1, max: 9 }), { minLength: 3, maxLength: 3 });

describe('range', () => {
  it('divides each topic among its subscribers, the static ones first', () => {
    const members = [subscriber('y', ['a']), subscriber('x', ['a', 'b']), subscriber('z', ['a', 'b'], 'i')];
    expect(
      ASSIGNORS.range(members, topicsWith(4, 3)).map(({ member, partitions }) => [member.id, ...partitions]),
    ).toEqual([
      ['z', 'a:0', 'a:1', 'b:0', 'b:1'],
      ['x', 'a:2', 'b:2'],
      ['y', 'a:3'],
    ]);
  });
});

describe('uniform', () => {
  it('gives each partition to one subscriber, as evenly as one move can, and then changes nothing', () => {
    fc.assert(
      fc.property(
        counts,
        fc.array(fc.subarray(NAMES), { minLength: 1, maxLength: 6 }),
        (sizes, subscriptions) => {
          let members: Subscriber[] = [];
          for (const [index, topics] of subscriptions.entries())
            members = uniform([...members, subscriber(`m${index}`, topics)], sizes);
          const all = topicsWith(...sizes)
            .filter(({ name }) => subscriptions.flat().includes(name))
            .flatMap(({ name, partitionCount }) =>
              Array.from({ length: partitionCount }, (_, n) => `${name}:${n}`),
            );
          expect(members.flatMap(({ target }) => [...target]).sort()).toEqual(all);
          for (const { target, topics } of members) {
            for (const [topic = ''] of target) {
              expect(topics).toContain(topic);
              expect(
                members.filter((other) => other.topics.has(topic) && other.target.size < target.size - 1),
              ).toEqual([]);
            }
          }
          expect(uniform(members, sizes)).toEqual(members);
        },
      ),
      { numRuns: 50 },
    );
  });

  it('moves partitions only to a member that joins', () => {
    let members = uniform([subscriber('m0', NAMES)], [5, 4, 1]);
    for (const id of ['m1', 'm2', 'm3']) {
      const before = new Map(members.map((member) => [member.id, member.target]));
      members = uniform([...members, subscriber(id, NAMES)], [5, 4, 1]);
      const gaining = members.filter((member) =>
        [...member.target].some((key) => !before.get(member.id)?.has(key)),
      );
      expect(gaining.map((member) => member.id)).toEqual([id]);
    }
  });
});
