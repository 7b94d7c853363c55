import { HostAddresses } from '../../../../lib/common/HostAddresses';
import { WrongBrokerErrors } from '../../../../lib/kafka/connection/WrongBrokerErrors';
import * as codes from '../../../../lib/kafka/protocol/errorCodes';
import { FETCH } from '../../../../lib/kafka/protocol/fetch';
import { LIST_OFFSETS } from '../../../../lib/kafka/protocol/listOffsets';
import { OFFSET_FETCH } from '../../../../lib/kafka/protocol/offsetFetch';
import type { Api } from '../../../../lib/kafka/protocol/wire';
import { StandInResolver } from '../../../support/names/StandInResolver';

const SERVER = { host: 'kafka.test', port: 9092, address: '127.0.0.2' };

let nowMs = 0;
let addresses: HostAddresses;

beforeEach(() => {
  addresses = new HostAddresses();
  jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
});
afterEach(() => jest.restoreAllMocks());

const connect = (): WrongBrokerErrors => new WrongBrokerErrors(SERVER, addresses);
const answer = (errorCode: number, partition = 0): object[] => [{ topic: 't', partition, errorCode }];
const NOT_LEADER = answer(codes.NOT_LEADER_OR_FOLLOWER);

/** How long the same response can be repeated before the connection is given up. */
function patienceMs(api: Api, response: unknown, errors = connect()): number {
  for (const startMs = nowMs; nowMs < startMs + 10_000; nowMs += 100) {
    errors.note(api, response);
    if (errors.arePersistent) return nowMs - startMs;
  }
  return Infinity;
}

it.each([
  ['NOT_LEADER_OR_FOLLOWER', 1_000, FETCH],
  ['UNKNOWN_TOPIC_OR_PARTITION', 1_000, FETCH],
  ['UNKNOWN_TOPIC_ID', 1_000, FETCH],
  ['NOT_COORDINATOR', 1_000, OFFSET_FETCH],
  ['FENCED_LEADER_EPOCH', Infinity, FETCH],
  ['OFFSET_NOT_AVAILABLE', Infinity, LIST_OFFSETS],
  ['COORDINATOR_LOAD_IN_PROGRESS', Infinity, OFFSET_FETCH],
  // Kafka 0.8.2 says this of a partition without a committed offset.
  ['UNKNOWN_TOPIC_OR_PARTITION', Infinity, OFFSET_FETCH],
] as const)('repeated %s responses are tolerated for %d ms before a reconnect', (name, ms, api) => {
  expect(patienceMs(api, { errorCode: codes.NONE, partitions: answer(codes[name]) })).toBe(ms);
});

it('errors from earlier leader elections do not count toward the time until a reconnect', () => {
  const errors = connect();
  for (const response of [NOT_LEADER, answer(codes.NOT_LEADER_OR_FOLLOWER, 1), answer(codes.NONE)]) {
    errors.note(FETCH, response);
    nowMs += 5_000;
  }
  expect(patienceMs(FETCH, NOT_LEADER, errors)).toBe(1_000);
});

it('a successful fetch from a follower does not reset the timer for its ListOffsets errors', () => {
  const errors = connect();
  errors.note(LIST_OFFSETS, NOT_LEADER);
  nowMs += 600;
  errors.note(FETCH, answer(codes.NONE));
  expect(patienceMs(LIST_OFFSETS, NOT_LEADER, errors)).toBe(400);
});

it('the time until a reconnect grows while the broker keeps denying that it is the leader', () => {
  expect([1, 2, 3, 4].map(() => patienceMs(FETCH, NOT_LEADER))).toEqual([1_000, 2_000, 4_000, 4_000]);
  expect(patienceMs(OFFSET_FETCH, { errorCode: codes.NOT_COORDINATOR })).toBe(1_000);
  nowMs += 30_000;
  expect([1, 2].map(() => patienceMs(FETCH, NOT_LEADER))).toEqual([1_000, 2_000]);
});

it('once one connection is given up, older ones to that broker are given up at their first leader error', () => {
  const older = connect();
  const elsewhere = new WrongBrokerErrors({ ...SERVER, port: 9093 }, addresses);
  patienceMs(FETCH, NOT_LEADER);
  const newer = connect();
  expect([older, elsewhere, newer].map((one) => patienceMs(FETCH, NOT_LEADER, one))).toEqual([
    0, 1_000, 2_000,
  ]);
});

it("after persistent leader errors at one address, the host's other addresses are tried first", async () => {
  using resolver = new StandInResolver();
  resolver.add(SERVER.host, [SERVER.address, '127.0.0.3']);
  const { signal } = new AbortController();
  await addresses.of(SERVER, signal);
  patienceMs(FETCH, NOT_LEADER);
  expect(await addresses.of(SERVER, signal)).toMatchObject([{ address: '127.0.0.3' }, SERVER]);
});
