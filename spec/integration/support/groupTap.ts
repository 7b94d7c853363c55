/** The tap in front of a group's only broker. It finds a member's requests only if the group has `uniqueClientIds`. */
import type { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import type { ClientApiName } from '../../support/proxy/clientApis';
import type { ChangedResponse, ResponseFields } from '../../support/proxy/kafkaFrames';
import type { KafkaTap, Rewrite } from '../../support/proxy/KafkaTap';

export function tapOf({ cluster, name }: TestGroup): KafkaTap {
  if (cluster.taps === undefined) {
    throw new Error(`The cluster of ${name} has no taps. Pass the option "taps" to startCluster`);
  }
  return cluster.taps.of(1);
}

/**
 * Like `KafkaTap.rewrite`, but only for the responses to this member, and only as long as the group exists. `change` is
 * also told how many responses it has changed so far.
 */
export function rewriteFor<A extends ClientApiName>(
  group: TestGroup,
  { consumerId }: LocalMember,
  api: A,
  change: (response: ResponseFields<A>, changed: number) => ChangedResponse<A> | undefined,
): Rewrite {
  const rule: Rewrite = tapOf(group).rewrite(api, (response, { header }) =>
    header.clientId === consumerId ? change(response, rule.count) : undefined,
  );
  group.defer(() => rule.stop());
  return rule;
}
