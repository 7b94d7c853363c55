import net from 'node:net';

import { openBrokerSocket } from '../../../../lib/kafka/connection/brokerSocket';
import { freePorts } from '../../../support/cluster/freePorts';
import { waitFor } from '../../../support/waitFor';
import { FakeBroker } from '../support/FakeBroker';
import { leavesNothing } from '../support/leavesNothing';
import { SERVER, tlsSettings } from '../support/tlsFixtures';

const options = { timeoutMs: 20_000 };

describe('openBrokerSocket', () => {
  it('loads kafka-node at the first connection, outside its timeout', async () => {
    const timeoutMs = 60_000;
    const client = 'kafka-node/lib/kafkaClient';
    const slowLoad = jest.fn((): unknown => {
      jest.advanceTimersByTime(2 * timeoutMs);
      return jest.requireActual(client);
    });
    await using broker = await FakeBroker.start(() => undefined);
    jest.doMock(client, slowLoad).useFakeTimers({ doNotFake: ['nextTick'] });
    try {
      await jest.isolateModulesAsync(async () => {
        const fresh = jest.requireActual<{ openBrokerSocket: typeof openBrokerSocket }>(
          '../../../../lib/kafka/connection/brokerSocket',
        );
        expect(slowLoad).not.toHaveBeenCalled();
        const { socket } = await fresh.openBrokerSocket({ ...broker.endpoint, timeoutMs });
        socket.destroy();
        expect(slowLoad).toHaveBeenCalledTimes(1);
      });
    } finally {
      jest.dontMock(client).useRealTimers();
    }
  });

  it('opens a paused socket without data listeners, and sends nothing', async () => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(() => undefined);
      const { socket } = await openBrokerSocket({ ...broker.endpoint, ...options });
      try {
        expect(socket.listenerCount('data')).toBe(0);
        expect(socket.isPaused()).toBe(true);
        await waitFor(() => broker.sockets.length === 1, { description: 'the connection' });
        expect(broker.sockets[0]?.bytesRead).toBe(0);
      } finally {
        socket.destroy();
      }
    });
  });

  it.each([
    ['a plain connection', false],
    ['a TLS connection', true],
  ])('reads %s straight into the buffers of its sink', async (_name, isTls) => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(() => undefined, isTls ? SERVER : undefined);
      const { socket, readInto } = await openBrokerSocket({
        ...broker.endpoint,
        ...options,
        tls: isTls ? tlsSettings() : undefined,
      });
      await waitFor(() => broker.sockets.length === 1, { description: 'the connection' });
      const sent = Buffer.from(Array.from({ length: 300_000 }, (_, index) => index % 251));
      // Bytes that arrive before the sink is set are not lost.
      broker.sockets[0]?.write(sent);
      const memory = Buffer.alloc(sent.length);
      const others: Buffer[] = [];
      let cameBytes = 0;
      readInto({
        room: () => memory.subarray(cameBytes),
        filled: (buffer, bytes) => {
          if (buffer.buffer !== memory.buffer) others.push(Buffer.from(buffer.subarray(0, bytes)));
          if (buffer.buffer !== memory.buffer) buffer.copy(memory, cameBytes, 0, bytes);
          cameBytes += bytes;
        },
      });
      await waitFor(() => cameBytes === sent.length, { description: 'all bytes' });
      socket.destroy();

      expect(memory.equals(sent)).toBe(true);
      // Only the first chunk may arrive in another buffer.
      expect(others.length).toBeLessThanOrEqual(1);
      expect(others[0]?.length ?? 0).toBeLessThanOrEqual(1024);
    });
  });

  it('does not reconnect when the broker closes the socket', async () => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(() => undefined);
      const { socket, readInto } = await openBrokerSocket({ ...broker.endpoint, ...options });
      await waitFor(() => broker.sockets.length === 1, { description: 'the connection' });
      const closed = new Promise((resolve) => socket.once('close', resolve));
      readInto({ room: () => Buffer.alloc(1), filled: () => undefined });
      broker.sockets[0]?.resetAndDestroy();
      await closed;
      // kafka-node would reconnect after a second.
      await new Promise((resolve) => setTimeout(resolve, 1200));

      expect(broker.sockets).toHaveLength(1);
    });
  });

  it('rejects with the broker and the cause when the connection is refused', async () => {
    const [port = 0] = await freePorts(1);
    await leavesNothing(async () => {
      await expect(openBrokerSocket({ host: '127.0.0.1', port, ...options })).rejects.toMatchObject({
        code: 'BROKER_UNREACHABLE',
        retriable: true,
        context: { broker: `127.0.0.1:${port}` },
        cause: { code: 'ECONNREFUSED' },
      });
    });
  });

  it.each([
    ['a negative port', { host: '127.0.0.1', port: -1 }],
    ['a port above 65535', { host: '127.0.0.1', port: 70_000 }],
  ])('rejects for %s', async (_name, address) => {
    await leavesNothing(async () => {
      await expect(openBrokerSocket({ ...address, ...options, timeoutMs: 4000 })).rejects.toMatchObject({
        code: 'BROKER_UNREACHABLE',
      });
    });
  });

  it('rejects at its deadline and when it is aborted', async () => {
    await leavesNothing(async () => {
      // Like a host that never responds, but nothing is sent anywhere.
      const connecting = jest.spyOn(net, 'createConnection').mockImplementation(() => new net.Socket());
      const nowhere = { host: '127.0.0.1', port: 9092, clientId: 'spec' };
      await expect(openBrokerSocket({ ...nowhere, timeoutMs: 50 })).rejects.toMatchObject({
        code: 'BROKER_UNREACHABLE',
      });
      const abort = new AbortController();
      const opening = openBrokerSocket({ ...nowhere, timeoutMs: 5000, signal: abort.signal });
      abort.abort();
      await expect(opening).rejects.toMatchObject({ code: 'BROKER_UNREACHABLE' });
      await expect(
        openBrokerSocket({ ...nowhere, timeoutMs: 5000, signal: abort.signal }),
      ).rejects.toMatchObject({ code: 'BROKER_UNREACHABLE' });
      expect(connecting).toHaveBeenCalled();
      connecting.mockRestore();
    });
  });
});
