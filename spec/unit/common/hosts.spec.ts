import dns from 'node:dns';
import { connect, createServer, type AddressInfo } from 'node:net';

import { addressAttempts } from '../../../lib/common/hosts';

afterEach(() => jest.restoreAllMocks());

/** From now on every host name has these addresses. */
function resolveAs(...addresses: readonly dns.LookupAddress[]): void {
  jest
    .spyOn(dns, 'lookup')
    .mockImplementation(((
      _host: string,
      _options: unknown,
      callback: (error: null, found: readonly dns.LookupAddress[]) => void,
    ) => callback(null, addresses)) as never);
}

describe('the time for a connection', () => {
  it('is divided equally among the addresses of a host', async () => {
    resolveAs({ address: '::1', family: 6 }, { address: '127.0.0.1', family: 4 });
    expect(await addressAttempts('both', 3_000)).toMatchObject({ autoSelectFamilyAttemptTimeout: 1_500 });
  });

  it('is left to Node if there is one address, or none', async () => {
    expect(await addressAttempts('127.0.0.1', 3_000)).toEqual({});
    resolveAs({ address: '127.0.0.1', family: 4 });
    expect(await addressAttempts('one', 3_000)).toEqual({});
    resolveAs();
    expect(await addressAttempts('none', 3_000)).toEqual({});
  });

  it('is sufficient to reach the last address', async () => {
    const server = createServer((socket) => socket.end());
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo;
    // Nothing listens at the first two.
    resolveAs(...['127.0.0.2', '127.0.0.3', '127.0.0.1'].map((address) => ({ address, family: 4 })));
    const socket = connect({ host: 'three', port, ...(await addressAttempts('three', 3_000)) });
    await new Promise((resolve, reject) => socket.on('connect', resolve).on('error', reject));
    expect(socket.remoteAddress).toBe('127.0.0.1');
    socket.destroy();
    await new Promise((resolve) => server.close(resolve));
  });
});
