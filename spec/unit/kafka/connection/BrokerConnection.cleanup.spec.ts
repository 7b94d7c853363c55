import { setTimeout as delay } from 'node:timers/promises';

import { ConnectorError } from '../../../../lib/common/errors';
import { Events } from '../../../../lib/common/events';
import { silentLogger } from '../../../../lib/common/logger';
import {
  BrokerConnection,
  type BrokerConnectionOptions,
} from '../../../../lib/kafka/connection/BrokerConnection';
import type { KafkaRequest } from '../../../../lib/kafka/protocol/wire';
import { waitFor } from '../../../support/waitFor';
import { specApi } from '../support/blob';
import { FakeBroker, frame, modern, type ReceivedRequest } from '../support/FakeBroker';
import { leavesNothing } from '../support/leavesNothing';

/* Defects of kafka-node that no other spec covers. */

const options: BrokerConnectionOptions = { clientId: 'spec', timeoutMs: 20_000, maxFrameBytes: 1000 };

const echo: KafkaRequest<string> = {
  api: specApi('Echo'),
  write: (writer) => writer.string('x'),
  read: (reader) => reader.string(),
};

const response = ({ socket, correlationId, body }: ReceivedRequest): void => {
  if (!socket.destroyed) socket.write(frame(correlationId, body));
};

afterEach(() => {
  jest.restoreAllMocks();
});

describe('a request that times out', () => {
  it('leaves nothing open: its late response is ignored, and the next request succeeds', async () => {
    await leavesNothing(async () => {
      const held: ReceivedRequest[] = [];
      await using broker = await FakeBroker.start(modern((request) => held.push(request)));
      for (let round = 1; round <= 20; round += 1) {
        const connection = await BrokerConnection.connect(broker.endpoint, options);
        const pending = connection.request(echo, { timeoutMs: 5 });
        await expect(pending).rejects.toThrow('no response to Echo v0 within 5 ms');
        held.forEach(response);
        expect(connection.closed).toBe(true);
        expect(broker.sockets).toHaveLength(round);
      }
      broker.handler = modern(response);
      const connection = await BrokerConnection.connect(broker.endpoint, options);
      expect(await connection.request(echo)).toBe('x');
      connection.close();
    });
  });

  it('closes its connection, on which no further request is sent', async () => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(modern(() => undefined));
      const connection = await BrokerConnection.connect(broker.endpoint, options);
      await expect(connection.request(echo, { timeoutMs: 5 })).rejects.toThrow(ConnectorError);
      await waitFor(() => broker.requests.length === 2, { description: 'the request' });
      await expect(connection.request(echo)).rejects.toMatchObject({ code: 'BROKER_UNREACHABLE' });
      await delay(50);
      expect(broker.requests).toHaveLength(2);
    });
  });
});

describe('a request with a timeout of minutes', () => {
  it('leaves no timer after its response or after the connection is closed', async () => {
    const minutes = { timeoutMs: 300_000 };
    const starts = jest.spyOn(globalThis, 'setTimeout');
    const ends = jest.spyOn(globalThis, 'clearTimeout');
    await using broker = await FakeBroker.start(modern(response));
    const connection = await BrokerConnection.connect(broker.endpoint, options);
    expect(await connection.request(echo, minutes)).toBe('x');
    broker.handler = modern();
    const pending = connection.request(echo, minutes);
    connection.close();
    await expect(pending).rejects.toThrow('connection closed');
    const started = starts.mock.results.filter(
      (_, index) => (starts.mock.calls[index]?.[1] ?? 0) > options.timeoutMs,
    );
    expect(started).toHaveLength(2);
    const ended = ends.mock.calls.map(([timer]) => timer);
    expect(started.filter(({ value }) => !ended.includes(value as NodeJS.Timeout))).toEqual([]);
  });
});

describe('several connections to one broker', () => {
  it('can each wait for a response at the same time', async () => {
    await leavesNothing(async () => {
      const held: ReceivedRequest[] = [];
      await using broker = await FakeBroker.start(modern((request) => held.push(request)));
      const open = (): Promise<BrokerConnection> => BrokerConnection.connect(broker.endpoint, options);
      const connections = await Promise.all([open(), open(), open()]);
      const pending = connections.map((connection) => connection.request(echo));
      await waitFor(() => held.length === 3, { description: 'all requests' });
      held.reverse().forEach(response);
      expect(await Promise.all(pending)).toEqual(['x', 'x', 'x']);
      for (const connection of connections) connection.close();
    });
  });
});

describe('an error without a listener', () => {
  it('closes an idle connection and throws nothing', async () => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(modern());
      const connection = await BrokerConnection.connect(broker.endpoint, options);
      broker.sockets[0]?.resetAndDestroy();
      await waitFor(() => connection.closed, { description: 'the end of the connection' });
      await expect(connection.request(echo)).rejects.toThrow('ECONNRESET');
    });
  });

  it('is not thrown when an event carries it', () => {
    const events = new Events(silentLogger);
    const error = new ConnectorError('BROKER_UNREACHABLE', 'away');
    expect(() => events.emit('fetch:failed', { broker: null, error, retryInMs: 1 })).not.toThrow();
    expect(() => events.emit('connector:closed', { error })).not.toThrow();
  });
});
