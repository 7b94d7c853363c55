import { Deadline } from '../../../lib/common/Deadline';
import { SLOW_RESPONSE_MS } from '../../../lib/fetch/PendingFetch';
import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { advertising } from '../../support/proxy/BrokerTaps';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import { withLength } from '../../support/proxy/frames';
import { waitFor } from '../../support/waitFor';
import { useClocksWithoutStalls } from '../../support/withoutStalls';
import { TAPPED } from '../support/tappedCluster';

const LARGE = 'x'.repeat(100_000);
const PIECES = 100;

useClocksWithoutStalls();

it.concurrent.each([0, 1])(
  'a broker whose response trickles in is not unreachable, and causes one warning (after %d failed fetches)',
  async (failures) => {
    const transferMs = SLOW_RESPONSE_MS + 4_000;
    let responses = 0;
    await using proxy = await FaultProxy.to({ host: '127.0.0.1', port: 0 }, (link) => {
      link.client.pipe(link.server);
      link.passEnds();
      link.onFrames('responses', (frame) => {
        const bytes = withLength(frame);
        const size = Math.ceil(bytes.length / PIECES);
        if (bytes.length < LARGE.length) link.client.write(bytes);
        else if (responses++ < failures) link.reset();
        else {
          for (let n = 0; n < PIECES; n += 1)
            link.lanes.responses.send((n * transferMs) / PIECES, () =>
              link.client.write(bytes.subarray(n * size, (n + 1) * size)),
            );
        }
      });
    });
    await using cluster = await startCluster({
      brokerProperties: (broker) => {
        proxy.target = broker;
        return advertising('3.9', proxy);
      },
    });
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    const member = await group.join();
    cluster.produce('t', [LARGE]);
    const problems = new Set<string>();
    const hasArrived = (): boolean => {
      for (const { code } of member.connector.health().problems) problems.add(code);
      return member.messages.length > 0;
    };
    await waitFor(hasArrived, { description: 'the message', timeoutMs: 3 * transferMs });
    expect([...problems]).toEqual([]);
    expect(member.eventsOf('fetch:failed')).toHaveLength(failures);
    expect(member.logged.warnings).toEqual([
      expect.stringMatching(
        /takes over 30 s to arrive.* lower fetch\.max\.bytes \(\d+\) and fetch\.message\.max\.bytes/,
      ),
    ]);
  },
);

it.concurrent.each([0, 1_000])(
  'a broker that falls silent after %d bytes of a response is reported, and given up after one timeout',
  async (bytes) => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    const member = await group.join();
    const tap = cluster.taps.of(1);
    // Stalls delay this timer as they delay the member's. It ends midway between one timeout and two.
    const limit = new Deadline(45_000);
    tap.tamper = (response) => {
      if (response.length < LARGE.length) return response;
      tap.tamper = (next) => next;
      return response.subarray(0, bytes);
    };
    await limit.during(async () => {
      cluster.produce('t', [LARGE]);
      await group.until('a warning', () => member.logged.warnings.length > 0);
      await group.until(
        'a problem',
        () => member.connector.health().problems[0]?.code === 'BROKER_UNREACHABLE',
      );
      expect(member.eventsOf('fetch:failed')).toEqual([]);
      await new Promise((resolve) => member.connector.on('fetch:failed', resolve));
    });
    expect(limit.isOver).toBe(false);
    await member.untilReceived(1);
    expect(member.logged.warnings).toEqual([
      expect.stringMatching(/^t\/0 cannot be read .* has not responded to a fetch/),
    ]);
  },
);

it.concurrent('a broker that answers every fetch late causes one warning', async () => {
  await using cluster = await startCluster(TAPPED);
  await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
  const member = await group.join();
  const { proxy } = cluster.taps.of(1);
  for (let count = 1; count <= 4; count += 1) {
    cluster.produce('t', ['m']);
    await member.untilReceived(count);
    proxy.delayMs = count < 4 ? 4_000 : 0;
  }
  expect(member.logged.warnings).toEqual([expect.stringContaining('has not responded to a fetch')]);
});
