import { BrokerConnection } from '../../../../lib/kafka/connection/BrokerConnection';
import type { KafkaRequest } from '../../../../lib/kafka/protocol/wire';
import { amidBlocks } from '../../../support/blockEventLoop';
import { specApi } from '../support/blob';
import { FakeBroker, frame, modern, type ReceivedRequest } from '../support/FakeBroker';

const echo: KafkaRequest<string> = {
  api: specApi('Echo'),
  write: (writer) => writer.string('x'),
  read: (reader) => reader.string(),
};

const response = ({ socket, correlationId, body }: ReceivedRequest): void => {
  if (!socket.destroyed) socket.write(frame(correlationId, body));
};

describe('while the event loop is repeatedly blocked for longer than the timeout', () => {
  it('connecting and requests succeed, and a request to a silent broker still times out', async () => {
    const short = { clientId: 'spec', timeoutMs: 40, maxFrameBytes: 1000 };
    await using broker = await FakeBroker.start(modern(response));
    const connection = await amidBlocks(50, BrokerConnection.connect(broker.endpoint, short));
    expect(await amidBlocks(50, connection.request(echo))).toBe('x');
    broker.handler = modern();
    await expect(amidBlocks(50, connection.request(echo))).rejects.toThrow('within 40 ms');
  });
});
