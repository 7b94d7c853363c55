/** Lists of partitions as "topic/partition", the form that `LocalMember.owned` has. */
import type { TopicPartition } from '../../../lib';
import { partitionOf } from '../../support/checker/deliveries';
import type { TestGroup } from '../../support/group/TestGroup';
import { LocalMember } from '../../support/members/LocalMember';

/** The names of these partitions, sorted. */
export function namesOf(partitions: readonly TopicPartition[]): string[] {
  return partitions.map(partitionOf).sort();
}

/** All partitions that the member has released or lost so far. */
export function goneFrom(member: LocalMember, how: 'released' | 'lost'): string[] {
  return namesOf(member.eventsOf(`partitions:${how}`).flatMap(({ partitions }) => partitions));
}

/** All partitions that the group's members in this process have lost so far. */
export function lostIn({ members }: TestGroup): string[] {
  return members.flatMap((member) =>
    member instanceof LocalMember ? goneFrom(member as LocalMember, 'lost') : [],
  );
}

export function without(all: readonly string[], some: readonly string[]): string[] {
  return all.filter((one) => !some.includes(one));
}
