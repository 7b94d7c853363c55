import { inspect } from 'node:util';

import { compareDeliveries, messageOf, partitionOf } from '../../support/checker/deliveries';
import type { Flaws } from '../../support/group/TestGroup';
import { JvmMember } from '../../support/jvm/JvmMember';
import { NodeMember } from '../../support/members/NodeMember';
import type { CodecLoad } from './CodecLoad';
import type { Cell } from './play';
import type { CellFindings, CodecResult } from './results';

/** How many examples are listed for each kind of delivery problem, such as missing messages. */
const NAMED = 5;

/**
 * Returns one line for each kind of problem that a group test has found, with a count and some examples, such as
 * "missing: 1 (t/0@5)".
 */
export function linesOf({ repeated, errors, ...flaws }: Flaws): string[] {
  const lists = {
    ...flaws,
    'repeated without a reason': repeated.map((one) => `${messageOf(one)} to ${one.by.join(' and ')}`),
    errors: errors.map((error) => inspect(error)),
  };
  return Object.entries(lists)
    .filter(([, found]) => found.length > 0)
    .map(([what, found]) => `${what}: ${found.length} (${found.slice(0, NAMED).join(', ')})`);
}

/** Collects the message counts, rebalance count and errors after a Kafka release has been tested. */
export function findingsOf(
  cell: Cell,
): Pick<CellFindings, 'codecs' | 'jvmDelivered' | 'rebalances' | 'errors'> {
  const { group, loads, fetches } = cell;
  const nodes = group.members.filter((member) => member instanceof NodeMember);
  const jvms = group.members.filter((member) => member instanceof JvmMember);
  return {
    codecs: Object.fromEntries(loads.map((load) => [load.codec, resultOf(load, cell)])),
    jvmDelivered: jvms.reduce((sum, { messages }) => sum + messages.length, 0),
    rebalances: nodes.reduce((sum, { rebalances }) => sum + rebalances, 0),
    errors: [
      ...nodes.flatMap(complaintsOf),
      ...fetches.errors,
      ...loads.flatMap(({ topic, codec, errors }) => {
        const others = fetches.valuesOf(topic, 'codec').filter((one) => one !== codec);
        return [...errors, ...others.map((one) => `messages of ${topic} arrived with the codec ${one}`)];
      }),
    ],
  };
}

function resultOf({ topic, produced }: CodecLoad, { group, fetches }: Cell): CodecResult {
  return {
    produced: produced.length,
    delivered: produced.length - compareDeliveries(produced, group.members).missing.length,
    format: fetches.valuesOf(topic, 'format').join(', '),
    fetch: fetches
      .valuesOf(topic, 'version')
      .map((version) => `v${version}`)
      .join(', '),
  };
}

function complaintsOf(member: NodeMember): string[] {
  const resets = member.eventsOf('offset:reset').filter(({ why }) => why !== 'none');
  return [
    ...member.eventsOf('partition:failed').map((at) => `${partitionOf(at)} failed`),
    ...resets.map((at) => `${partitionOf(at)} was reset from ${String(at.from)}`),
  ].map((text) => `${member.consumerId}: ${text}`);
}
