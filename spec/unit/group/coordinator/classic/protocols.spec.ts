import { resolveConfig } from '../../../../../lib/config/resolveConfig';
import { protocolsOf, readOffer, type Offer } from '../../../../../lib/group/coordinator/classic/protocols';
import { NO_CLAIMS } from '../../../../../lib/kafka/protocol/consumerProtocol';

const NOTHING = Buffer.alloc(0);
const FIRST_JOIN: Offer = { topics: ['t'], report: NOTHING, ...NO_CLAIMS, last: NO_CLAIMS, version: 0 };
const OWNED = [1, 4].map((partition) => ({ topic: 't', partition }));
/** The topics of a subscription, and the partitions of `OWNED`. */
const TOPIC = '00000001 000174';
const PARTITIONS = '00000001 000174 00000002 00000001 00000004';

const bytes = (hex: string): Buffer => Buffer.from(hex.replaceAll(' ', ''), 'hex');

function offered(
  strategies: 'cooperative-sticky' | 'sticky' | `${string},${string}`,
  offer: Partial<Offer> = {},
): Record<string, Buffer> {
  const { config } = resolveConfig({
    'group.id': 'g',
    'group.membership': 'coordinator',
    'bootstrap.servers': 'localhost:9092',
    'partition.assignment.strategy': strategies,
  });
  const protocols = protocolsOf(config, { ...FIRST_JOIN, ...offer });
  return Object.fromEntries(protocols.map(({ name, metadata }) => [name, metadata]));
}

describe('the protocol metadata that a member sends in JoinGroup', () => {
  it("includes the name of kafkajs's assigner only if the member rebalances eagerly", () => {
    expect(Object.keys(offered('cooperative-sticky'))).toEqual(['cooperative-sticky']);
    expect(Object.keys(offered('cooperative-sticky,range'))).toEqual([
      'cooperative-sticky',
      'range',
      'RoundRobinAssigner',
    ]);
  });

  it('has version 0 for range, with nothing but the report as user data', () => {
    expect(offered('range,sticky', { report: bytes('7b7d') })['range']).toEqual(
      bytes(`0000 ${TOPIC} 00000002 7b7d`),
    );
  });

  it('has sorted claims and their generation for cooperative-sticky', () => {
    expect(offered('cooperative-sticky', { owned: OWNED.toReversed(), generation: 7 })).toEqual({
      'cooperative-sticky': bytes(`0002 ${TOPIC} 00000004 00000007 ${PARTITIONS} 00000007`),
    });
  });

  it('has the last assignment as user data for sticky', () => {
    expect(offered('sticky', { last: { owned: OWNED, generation: 7 } })['sticky']).toEqual(
      bytes(`0000 ${TOPIC} 00000017 ${PARTITIONS} 00000007`),
    );
  });

  it('has the report inside the user data for sticky, as a topic without partitions', () => {
    expect(offered('sticky', { report: bytes('7b7d') })['sticky']).toEqual(
      bytes(`0000 ${TOPIC} 00000010 00000001 0002 7b7d 00000000 ffffffff`),
    );
  });

  it.each(['cooperative-sticky', 'sticky'] as const)('reaches the leader with its report: %s', (name) => {
    const claims = { owned: OWNED, generation: 7 };
    const report = Buffer.from(`{"knownPartitions":{"${'t'.repeat(70_000)}":5}}`);
    const { [name]: metadata = NOTHING } = offered(name, { ...claims, last: claims, report });
    expect(readOffer(name, metadata)).toEqual({ topics: ['t'], report, ...claims });
  });
});

describe('the group leader decodes the owned partitions of other clients', () => {
  it.each([
    ["Java's first join", `0003 ${TOPIC} 00000004 ffffffff 00000000 ffffffff ffff`, [], -1],
    ['version 3', `0003 ${TOPIC} 00000004 00000002 ${PARTITIONS} 00000007 ffff`, OWNED, 7],
    ['version 1, with a generation as user data', `0001 ${TOPIC} 00000004 00000007 ${PARTITIONS}`, OWNED, 7],
    [
      'version 1, with the user data of sticky',
      `0001 ${TOPIC} 00000017 ${PARTITIONS} 00000007 ${PARTITIONS}`,
      OWNED,
      7,
    ],
    ['version 1, without user data', `0001 ${TOPIC} ffffffff ${PARTITIONS}`, OWNED, -1],
    ['version 2, cut off', `0002 ${TOPIC} ffffffff 00000001`, [], -1],
  ])('for cooperative-sticky: %s', (_what, hex, owned, generation) => {
    expect(readOffer('cooperative-sticky', bytes(hex))).toMatchObject({ topics: ['t'], owned, generation });
  });

  it.each([
    ['none', 'ffffffff', []],
    ['the form without a generation', `00000013 ${PARTITIONS}`, OWNED],
    ['something else', '00000005 7b2261227d', []],
  ])('for sticky, from its user data: %s', (_what, hex, owned) => {
    expect(readOffer('sticky', bytes(`0000 ${TOPIC} ${hex}`))).toMatchObject({ owned, generation: -1 });
  });
});
