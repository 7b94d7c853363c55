import { silentLogger } from '../../../lib/common/logger';
import { ZookeeperSession } from '../../../lib/zookeeper/ZookeeperSession';
import { ADDRESSES, AddressProxies } from '../../support/names/AddressProxies';
import { waitFor } from '../../support/waitFor';
import { tlsSecurity } from '../kafka/support/tlsFixtures';

/** Nothing in this spec may wait this long. */
const LONG_MS = 1_800_000;

it('probes a silent server with TLS less and less often, because each handshake adds to its load', async () => {
  await using silent = await AddressProxies.to({ host: '127.0.0.1', port: 1 }, 'is silent');
  const stopping = new AbortController();
  const startedMs = performance.now();
  const opening = ZookeeperSession.open({
    servers: `${ADDRESSES[0]}:${silent.port}`,
    chroot: '',
    sessionTimeoutMs: LONG_MS,
    connectionTimeoutMs: LONG_MS,
    security: { tls: tlsSecurity().tls },
    signal: stopping.signal,
    logger: silentLogger,
    onWatch: () => undefined,
    onState: () => undefined,
  });
  await waitFor(() => (silent.accepted[0] ?? 0) >= 3, { description: 'the attempt and two probes' });
  const takenMs = performance.now() - startedMs;
  stopping.abort();
  await expect(opening).rejects.toMatchObject({ code: 'CONNECTOR_CLOSED' });
  // The probes are due after 700 and 2,100 ms. A busy machine can only delay them.
  expect(takenMs).toBeGreaterThan(2_000);
});
