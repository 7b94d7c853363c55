import { waitFor } from '../../../support/waitFor';
import { EchoServer, framed } from './support/EchoServer';

describe('a response that is cut', () => {
  it.each([0, 1, 4, 7, 1000])('is the last one, with its first %d bytes, whatever follows', async (bytes) => {
    await using server = await EchoServer.start();
    const client = await server.client();
    server.network.cutNextAnswer(bytes);
    client.send('first', '?', 'third', 'fourth', 'fifth');
    await waitFor(() => client.socket.destroyed, { description: 'the end' });
    expect(client.bytes).toEqual(framed('first').subarray(0, bytes));
  });

  it('comes after earlier responses', async () => {
    await using server = await EchoServer.start();
    const client = await server.client();
    client.send('before');
    await waitFor(() => client.frames.length === 1, { description: 'a response' });
    server.network.delay(10, {}, 'answers');
    server.network.cutNextAnswer(2);
    client.send('cut', 'never', 'never');
    await waitFor(() => client.socket.destroyed, { description: 'the end' });
    expect(client.bytes).toEqual(Buffer.concat([framed('before'), Buffer.from([0, 0])]));
  });

  it('is only one of five pipelined ones', async () => {
    await using server = await EchoServer.start();
    const client = await server.client();
    const cut = server.network.cutNextAnswer(3, {}, 2);
    client.send('1', '2', '3', '4', '5');
    await waitFor(() => client.socket.destroyed, { description: 'the end' });
    expect(cut.timesLeft).toBe(1);
  });
});
