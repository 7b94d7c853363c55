import { setTimeout as sleep } from 'node:timers/promises';

import { isSince, type Generation } from '../../../lib/testing/kafka/protocol/Generation';
import { waitFor } from '../../support/waitFor';
import { subscriptionOf } from './consumerGroups/OldMember';
import { Scene } from './consumerGroups/Scene';
import { OTHER_TOPIC, TOPIC, topics } from './consumerGroups/topics';
import { MessageDefinitions, textOf, type Fields } from './definitions/messageDefinition';
import { startEmbedded } from './EmbeddedSide';
import { startReal } from './RealSide';
import { KAFKA_4, type Release } from './releases';
import type { Side } from './Side';
import { Stage } from './Stage';

jest.setTimeout(400_000);

/** The shortest that Kafka allows. */
const RETENTION_MS = 60_000;
const CHECK_MS = 500;
/** No member needs heartbeats. */
const SESSION_MS = 300_000;

const BROKER_PROPERTIES = {
  'offsets.retention.minutes': '1',
  'offsets.retention.check.interval.ms': String(CHECK_MS),
  'group.max.session.timeout.ms': String(SESSION_MS),
  'group.consumer.session.timeout.ms': String(SESSION_MS),
  'group.consumer.max.session.timeout.ms': String(SESSION_MS),
};

/** COORDINATOR_NOT_AVAILABLE. Older brokers say UNKNOWN_MEMBER_ID, or INCONSISTENT_GROUP_PROTOCOL to a JoinGroup. */
const DEAD_GROUP = /"errorCode":(15|23|25)\b/;

const NOBODY = { memberId: '', epoch: -1 };
const [NONE, SUBSCRIBED, BOTH] = [[], [TOPIC], [TOPIC, OTHER_TOPIC]];

/** Commits for both topics, but subscribes only to the first. */
class Client {
  readonly #scene: Scene;
  #member = NOBODY;
  #commitVersion = 2;

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  async commit(names = BOTH, retentionTimeMs = -1): Promise<void> {
    await this.#ask('OffsetCommit', this.#commitVersion, {
      generationIdOrMemberEpoch: this.#member.epoch,
      retentionTimeMs,
      topics: names.map((name) => ({ name, partitions: [{ partitionIndex: 0, committedOffset: 7 }] })),
    });
  }

  async join(protocolType = 'consumer'): Promise<void> {
    await this.beginRebalance(protocolType);
    const { memberId, epoch } = this.#member;
    await this.#ask('SyncGroup', 0, { generationId: epoch, assignments: [{ memberId }] });
  }

  async beginRebalance(protocolType = 'consumer'): Promise<void> {
    const version = this.#scene.stage.release.generation === '4' ? 2 : 0;
    const { memberId, generationId } = await this.#ask('JoinGroup', version, {
      protocolType,
      sessionTimeoutMs: SESSION_MS,
      rebalanceTimeoutMs: SESSION_MS,
      protocols: [{ name: 'range', metadata: subscriptionOf(0) }],
    });
    this.#member = { memberId: textOf(memberId), epoch: Number(generationId) };
  }

  async leave(): Promise<void> {
    await this.#ask('LeaveGroup', 0, {});
    this.#member = NOBODY;
  }

  /** Joins with epoch 0, and leaves with -1. */
  async beat(memberEpoch: 0 | -1): Promise<void> {
    const memberId = 'member';
    const response = await this.#ask('ConsumerGroupHeartbeat', 1, {
      ...{ memberId, memberEpoch, rebalanceTimeoutMs: SESSION_MS },
      ...{ subscribedTopicNames: SUBSCRIBED, topicPartitions: [] },
    });
    this.#member = memberEpoch === 0 ? { memberId, epoch: Number(response['memberEpoch']) } : NOBODY;
    this.#commitVersion = 9;
  }

  async deleteGroup(): Promise<void> {
    await this.#scene.look('DeleteGroups', 0, { groupsNames: [this.#scene.group] });
  }

  /** The topics that have an offset. */
  async kept(): Promise<string[]> {
    const response = await this.#scene.look('OffsetFetch', 1, {
      groupId: this.#scene.group,
      topics: BOTH.map((name) => ({ name, partitionIndexes: [0] })),
    });
    return (response['topics'] as Fields[])
      .filter(({ partitions }) => Number((partitions as Fields[])[0]?.['committedOffset']) >= 0)
      .map(({ name }) => textOf(name))
      .sort();
  }

  async #ask(api: string, version: number, fields: Fields): Promise<Fields> {
    const { group: groupId } = this.#scene;
    const request = { groupId, memberId: this.#member.memberId, ...fields };
    let response = await this.#scene.look(api, version, request);
    // A real broker creates a group before it adds the first member or offset. Its expiry check can delete the empty
    // group in between, and the client is then expected to ask again.
    if (this.#member === NOBODY && DEAD_GROUP.test(JSON.stringify(response)))
      response = await this.#scene.look(api, version, request);
    expect(`${groupId}, ${api}: ${JSON.stringify(response)}`).not.toMatch(/"errorCode":[^0]/);
    return response;
  }
}

const STEPS = {
  commit: (client) => client.commit(),
  'commit one': (client) => client.commit(SUBSCRIBED),
  'commit for 5 s': (client) => client.commit(BOTH, 5000),
  'commit for 1 h': (client) => client.commit(BOTH, 3_600_000),
  join: (client) => client.join(),
  'join as a worker': (client) => client.join('connect'),
  rebalance: (client) => client.beginRebalance(),
  leave: (client) => client.leave(),
  'join by heartbeat': (client) => client.beat(0),
  'leave by heartbeat': (client) => client.beat(-1),
  delete: (client) => client.deleteGroup(),
} satisfies Record<string, (client: Client) => Promise<void>>;

type Steps = readonly (keyof typeof STEPS)[];

/** The later steps come after half of the retention. The results are the topics whose offsets outlast the whole. */
type Case = readonly [since: Generation, first: Steps, later: Steps, kept: string[], beforeKip211?: string[]];

const CASES: readonly Case[] = [
  ['0.8', ['commit'], [], NONE],
  ['0.8', ['commit'], ['commit one'], SUBSCRIBED],
  ['0.9', ['commit for 1 h'], [], BOTH],
  ['0.9', [], ['commit for 5 s'], NONE],
  ['0.9', ['join', 'commit'], [], SUBSCRIBED, NONE],
  ['0.9', ['join', 'commit'], ['commit'], BOTH],
  ['0.9', ['join', 'commit for 5 s'], [], SUBSCRIBED, NONE],
  ['0.9', ['join as a worker', 'commit'], [], BOTH, NONE],
  ['0.9', ['join', 'commit'], ['rebalance'], BOTH, NONE],
  ['0.9', ['join', 'commit'], ['leave'], BOTH, NONE],
  ['0.9', ['join', 'commit', 'leave'], ['commit'], NONE, BOTH],
  ['0.9', ['join', 'commit', 'leave'], ['commit for 1 h'], BOTH],
  ['0.9', ['join', 'commit', 'leave'], ['join', 'leave'], BOTH, NONE],
  // Without offsets, the empty group is deleted in between.
  ['0.9', ['join', 'leave'], ['commit'], BOTH],
  ['1.1', ['join', 'commit', 'leave'], ['delete', 'commit'], BOTH],
  ['4', ['join by heartbeat', 'commit'], [], SUBSCRIBED],
  ['4', ['join by heartbeat', 'commit'], ['leave by heartbeat'], NONE],
  ['4', ['join by heartbeat', 'commit', 'leave by heartbeat'], ['commit one'], SUBSCRIBED],
];

const nameOf = ([, first, later]: Case): string => [...first, 'wait', ...later].join(', ');

/** Each case has a group of its own, so that one wait serves all. */
async function keptOn(
  side: Side,
  release: Release,
  cases: readonly Case[],
): Promise<Record<string, string[]>> {
  try {
    await using stage = await Stage.open(release, side, await MessageDefinitions.load(release.kafka));
    await topics.run(stage);
    const clients = new Map<Case, Client>();
    for (const one of cases) clients.set(one, new Client(await Scene.open(stage, nameOf(one))));
    const clock = new Client(await Scene.open(stage, 'clock'));

    for (const [[, first], client] of clients) for (const step of first) await STEPS[step](client);
    // When this offset is gone, both brokers have had several chances to remove the older ones.
    await sleep(6 * CHECK_MS);
    await clock.commit();
    await sleep(RETENTION_MS / 2);
    for (const [[, , later], client] of clients) for (const step of later) await STEPS[step](client);
    const wait = { timeoutMs: 2 * RETENTION_MS, intervalMs: CHECK_MS, description: 'the expiry' };
    await waitFor(async () => (await clock.kept()).length === 0, wait);

    const kept: Record<string, string[]> = {};
    for (const [one, client] of clients) kept[nameOf(one)] = await client.kept();
    return kept;
  } finally {
    await side.stop();
  }
}

/** Only those that the stage looks up. */
const VERSIONS = { ListOffsets: [0, 0], OffsetFetch: [0, 2] } as const;

it.each<Omit<Release, 'minResponses'>>([
  { kafka: '0.10.2.2', generation: '0.10.2', format: 1, versions: VERSIONS },
  { kafka: '1.1.1', generation: '1.1', format: 2, versions: VERSIONS },
  { kafka: '3.9.1', generation: '3.9', format: 2, versions: VERSIONS },
  { ...KAFKA_4, kafka: '4.4.0' },
])('the same offsets expire on Kafka $kafka and on embedded brokers', async (given) => {
  const release = { ...given, minResponses: 0, brokerProperties: BROKER_PROPERTIES };
  const cases = CASES.filter(([since]) => isSince(release.generation, since));
  const expected = Object.fromEntries(
    cases.map((one) => {
      const [, , , kept, beforeKip211 = kept] = one;
      return [nameOf(one), isSince(release.generation, '3.9') ? kept : beforeKip211];
    }),
  );

  const [real, embedded] = await Promise.all(
    [startReal, startEmbedded].map(async (start) => keptOn(await start(release), release, cases)),
  );

  expect({ real, embedded }).toEqual({ real: expected, embedded: expected });
});
