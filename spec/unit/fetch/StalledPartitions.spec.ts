import { ConnectorError } from '../../../lib/common/errors';
import { silentLogger } from '../../../lib/common/logger';
import { StalledPartitions, WARN_AFTER_MS } from '../../../lib/fetch/StalledPartitions';
import { feed, infoOf, queueOf } from '../stream/support/parts';
import { pass, useStoppedClock } from '../stream/support/stoppedClock';
import { contextOf } from './support/parts';

useStoppedClock();

describe('a stalled partition', () => {
  it.each([
    {
      title: 'recovers without a fetch if it has unread messages and its broker is back',
      unread: 10,
      isServed: true,
      stalls: 0,
    },
    {
      title: 'is reported if it has unread messages, but its broker is still away',
      unread: 10,
      isServed: false,
      stalls: 1,
    },
    {
      title: 'is reported until a fetch succeeds if it has no unread messages',
      unread: 0,
      isServed: true,
      stalls: 1,
    },
  ])('$title', async ({ unread, isServed, stalls }) => {
    const warn = jest.fn();
    const ending = new AbortController();
    const context = contextOf({ logger: { ...silentLogger, warn }, signal: ending.signal });
    const stalled = new StalledPartitions(
      context,
      () => isServed,
      () => false,
    );
    const partition = infoOf(queueOf());
    if (unread > 0) feed(partition, unread);
    stalled.add(partition, new ConnectorError('BROKER_UNREACHABLE', 'connection refused'));

    const running = stalled.run();
    await pass(WARN_AFTER_MS);
    ending.abort();
    await running;

    expect(stalled.all).toHaveLength(stalls);
    expect(warn).toHaveBeenCalledTimes(stalls);
  });
});
