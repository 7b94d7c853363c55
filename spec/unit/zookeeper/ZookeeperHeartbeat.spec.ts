import { silentLogger } from '../../../lib/common/logger';
import type { ZookeeperClient } from '../../../lib/zookeeper/ZookeeperClient';
import { ZookeeperHeartbeat } from '../../../lib/zookeeper/ZookeeperHeartbeat';
import { SkippingClock } from '../fetch/support/SkippingClock';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

it('an early heartbeat after an event loop stall does not postpone the one that extends the lease', async () => {
  using clock = new SkippingClock();
  const [sentMs, renewedFromMs]: [number[], number[]] = [[], []];
  const check = (): Promise<number> => Promise.resolve(sentMs.push(performance.now()));
  const heartbeat = new ZookeeperHeartbeat({
    client: { timeoutMs: 6_000, check } as unknown as ZookeeperClient,
    logger: silentLogger,
    renew: ({ ms }) => void renewedFromMs.push(ms),
  });
  heartbeat.start();
  await jest.advanceTimersByTimeAsync(100);
  clock.skip(500);
  await jest.advanceTimersByTimeAsync(2_500);
  heartbeat.stop();
  expect(sentMs).toEqual([0, 1_250, 1_500, 3_000]);
  expect(renewedFromMs).toEqual([0, 1_500]);
});
