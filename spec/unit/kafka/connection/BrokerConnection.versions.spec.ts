import {
  BrokerConnection,
  type BrokerConnectionOptions,
} from '../../../../lib/kafka/connection/BrokerConnection';
import { BrokerVersionsMemory } from '../../../../lib/kafka/connection/BrokerVersionsMemory';
import { FETCH } from '../../../../lib/kafka/protocol/fetch';
import { JOIN_GROUP } from '../../../../lib/kafka/protocol/groupRequests';
import { LIST_OFFSETS } from '../../../../lib/kafka/protocol/listOffsets';
import { METADATA, metadataRequest } from '../../../../lib/kafka/protocol/metadata';
import { OFFSET_COMMIT } from '../../../../lib/kafka/protocol/offsetCommit';
import { allOffsetsRequest, OFFSET_FETCH } from '../../../../lib/kafka/protocol/offsetFetch';
import type { KafkaRequest } from '../../../../lib/kafka/protocol/wire';
import { failureOf } from '../support/failureOf';
import {
  ancient,
  API_VERSIONS,
  apiVersionsBody,
  FakeBroker,
  frame,
  modern,
  type Handler,
} from '../support/FakeBroker';
import { leavesNothing } from '../support/leavesNothing';

const defaults: BrokerConnectionOptions = { clientId: 'spec', timeoutMs: 20_000, maxFrameBytes: 100_000 };
/** For brokers that never respond. */
const shortTimeout = { ...defaults, timeoutMs: 1000 };

const responding =
  (body: Buffer): Handler =>
  ({ socket, correlationId }) => {
    socket.write(frame(correlationId, body));
  };

/** Connects to a broker with this ApiVersions response, and returns the versions to use. */
async function versionsWith(body: Buffer): Promise<BrokerConnection['versions']> {
  await using broker = await FakeBroker.start(responding(body));
  const connection = await BrokerConnection.connect(broker.endpoint, defaults);
  connection.close();
  return connection.versions;
}

const apiVersionsCount = (broker: FakeBroker): number =>
  broker.requests.filter((request) => request.apiKey === API_VERSIONS).length;

const APIS = [FETCH, LIST_OFFSETS, METADATA, OFFSET_COMMIT, OFFSET_FETCH, JOIN_GROUP];

/** The range of each of the first APIS, such as `0-17 1-9`. */
const offering = (ranges: string): Buffer =>
  apiVersionsBody(
    ranges.split(' ').map((range, index) => {
      const [min = 0, max = 0] = range.split('-').map(Number);
      return [APIS[index]?.key ?? -1, min, max];
    }),
  );

describe('a request', () => {
  it.each([
    ['the highest version in common', {}, 12],
    ['no higher version than it allows', { maxVersion: 3 }, 3],
  ])('is sent in %s', async (_name, limits, version) => {
    await using broker = await FakeBroker.start(modern(({ socket }) => socket.destroy()));
    const connection = await BrokerConnection.connect(broker.endpoint, defaults);

    await expect(connection.request({ ...metadataRequest('all'), ...limits })).rejects.toThrow('was lost');
    expect(broker.requests.at(-1)).toMatchObject({ apiKey: METADATA.key, apiVersion: version });
  });

  it.each([
    [metadataRequest([]), 'Metadata: the broker supports 0 to 0, the client 1 to 12'],
    [allOffsetsRequest('g'), 'OffsetFetch: the broker supports none, the client 2 to 7'],
  ])(
    'is rejected without a common version, and the connection stays open (%#)',
    async (request: KafkaRequest<unknown>, text) => {
      await using broker = await FakeBroker.start(responding(offering('0-2 0-0 0-0')));
      const connection = await BrokerConnection.connect(broker.endpoint, defaults);
      const failure = await failureOf(connection.request(request));
      const { closed } = connection;
      connection.close();

      expect(failure.code).toBe('BROKER_ERROR');
      expect(failure.message).toContain(`no common version of ${text}`);
      expect(closed).toBe(false);
      expect(broker.requests).toHaveLength(1);
    },
  );
});

describe('BrokerConnection.connect', () => {
  it.each([
    ['0.10.0', '0-2 0-0 0-1 0-2 0-1 0-0', [2, 0, 1, 2, 1, 0]],
    ['2.1', '0-10 0-4 0-7 0-6 0-5 0-3', [10, 4, 7, 6, 5, 3]],
    ['4.4', '4-18 1-11 0-13 2-10 1-10 0-9', [13, 8, 12, 10, 7, 9]],
    ['a broker that has dropped old versions', '13-20 1-4 1-3 11-12', [13, 4, 3, null, null, null]],
  ])('finds the highest versions in common with %s', async (_name, ranges, expected) => {
    await leavesNothing(async () => {
      const versions = await versionsWith(offering(ranges));

      expect(APIS.map((api) => versions.of(api))).toEqual(expected);
      expect(versions.legacy).toBeNull();
    });
  });

  it.each<[string, Buffer, RegExp]>([
    [
      'supports only newer versions',
      apiVersionsBody([
        [1, 14, 17],
        [2, 1, 9],
        [3, 0, 12],
      ]),
      /Fetch.*14 to 17.*0 to 13/,
    ],
    [
      'does not support one of the APIs',
      apiVersionsBody([
        [1, 0, 3],
        [2, 0, 1],
      ]),
      /Metadata.*the broker supports none/,
    ],
    [
      'is a KRaft controller',
      // Among the requests that a controller of Kafka 4.4.0 offers: Fetch, ApiVersions and Vote.
      apiVersionsBody([
        [1, 4, 18],
        [18, 0, 4],
        [52, 0, 2],
      ]),
      /is the port of a KRaft controller.*bootstrap\.servers/,
    ],
    ['responds with an error', apiVersionsBody([], 35), /UNSUPPORTED_VERSION/],
    [
      'announces more entries than it sends',
      Buffer.from([0, 0, 0x7f, 0xff, 0xff, 0xff]),
      /array of 2147483647 entries/,
    ],
  ])('rejects with BROKER_ERROR if the broker %s', async (_name, body, message) => {
    await leavesNothing(async () => {
      await expect(versionsWith(body)).rejects.toMatchObject({ code: 'BROKER_ERROR' });
      await expect(versionsWith(body)).rejects.toThrow(message);
    });
  });

  it.each([
    ['closes the connection', ancient()],
    ['never responds', () => undefined],
  ] satisfies [string, Handler][])(
    'reconnects without ApiVersions if the broker %s',
    async (_name, handler) => {
      await leavesNothing(async () => {
        await using broker = await FakeBroker.start(handler);
        for (const [registrationVersion, legacy, expected] of [
          [undefined, '0.8', [0, 0, 0, 1, 1, null]],
          [1, '0.8', [0, 0, 0, 1, 1, null]],
          [2, '0.9', [1, 0, 0, 2, 1, 0]],
        ] as const) {
          const endpoint =
            registrationVersion === undefined ? broker.endpoint : { ...broker.endpoint, registrationVersion };
          const connection = await BrokerConnection.connect(endpoint, shortTimeout);
          connection.close();

          expect(APIS.map((api) => connection.versions.of(api))).toEqual(expected);
          expect(connection.versions.legacy).toBe(legacy);
        }
        expect(broker.sockets).toHaveLength(6);
        expect(apiVersionsCount(broker)).toBe(3);
      });
    },
  );

  it('does not take a silent broker for an old one if its registration says 0.10 or later', async () => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(() => undefined);
      const endpoint = { ...broker.endpoint, registrationVersion: 4 };
      await expect(BrokerConnection.connect(endpoint, shortTimeout)).rejects.toMatchObject({
        code: 'BROKER_UNREACHABLE',
      });
      expect(broker.sockets).toHaveLength(1);
    });
  });

  it('rejects a server that is not a Kafka broker', async () => {
    await leavesNothing(async () => {
      await using server = await FakeBroker.start(
        ({ socket }) => void socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'),
      );
      await expect(BrokerConnection.connect(server.endpoint, defaults)).rejects.toMatchObject({
        code: 'BROKER_ERROR',
      });
      expect(server.sockets).toHaveLength(1);
    });
  });

  it('rejects when the broker is gone at the second attempt', async () => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(() => void broker.stop());
      await expect(BrokerConnection.connect(broker.endpoint, defaults)).rejects.toMatchObject({
        code: 'BROKER_UNREACHABLE',
      });
    });
  });

  it('rejects when it is aborted while the broker is silent, and does not retry', async () => {
    await leavesNothing(async () => {
      const abort = new AbortController();
      await using broker = await FakeBroker.start(() => abort.abort());
      await expect(
        BrokerConnection.connect(broker.endpoint, { ...defaults, signal: abort.signal }),
      ).rejects.toMatchObject({ code: 'BROKER_UNREACHABLE' });
      expect(broker.sockets).toHaveLength(1);
    });
  });

  it('remembers that a broker does not support ApiVersions until a connection to it fails', async () => {
    await leavesNothing(async () => {
      const memory = new BrokerVersionsMemory();
      const options = { ...defaults, memory };
      await using broker = await FakeBroker.start(ancient(({ socket }) => socket.destroy()));
      const first = await BrokerConnection.connect(broker.endpoint, options);
      const second = await BrokerConnection.connect(broker.endpoint, options);

      expect(apiVersionsCount(broker)).toBe(1);
      first.close();

      expect(memory.lacksApiVersions(broker.endpoint)).toBe(true);
      await expect(second.request(metadataRequest(['t']))).rejects.toMatchObject({
        code: 'BROKER_UNREACHABLE',
      });
      expect(memory.lacksApiVersions(broker.endpoint)).toBe(false);

      broker.handler = modern();
      const third = await BrokerConnection.connect(broker.endpoint, options);
      third.close();

      expect(third.versions.legacy).toBeNull();
    });
  });

  it('forgets a broker when it cannot connect to it', async () => {
    await leavesNothing(async () => {
      const memory = new BrokerVersionsMemory();
      await using broker = await FakeBroker.start(() => undefined);
      const { endpoint } = broker;
      await broker.stop();
      memory.markNoApiVersions(endpoint);
      await expect(BrokerConnection.connect(endpoint, { ...defaults, memory })).rejects.toMatchObject({
        code: 'BROKER_UNREACHABLE',
      });
      expect(memory.lacksApiVersions(endpoint)).toBe(false);
    });
  });
});
