import type { GroupDescription } from '../../lib/admin';
import { delay } from '../../lib/common/delay';
import { waitFor } from '../../spec/support/waitFor';
import type { Screen } from './Screen';
import type { Shop, Team } from './Shop';

const BILLING: Team = { group: 'billing', membership: 'zookeeper', topic: 'orders', workMs: 0 };
const ARCHIVE: Team = { group: 'archive', membership: 'zookeeper', topic: 'orders', workMs: 0 };
const SHIPPING: Team = { group: 'shipping', membership: 'migrating', topic: 'orders', workMs: 0 };
const SEARCH: Team = { group: 'search-index', membership: 'coordinator', topic: 'clicks', workMs: 60 };
const FRAUD: Team = { group: 'fraud-check', membership: 'coordinator', topic: 'payments', workMs: 20 };

const BACKLOG = 10_000;
/** How long the third member of billing stays, and stays away. */
const VISIT_MS = 20_000;

/** Runs the steps of `--page`, until the shop is stopped. Each claim is checked with the monitor's API. */
export function tellPage(shop: Shop, screen: Screen): Promise<void> {
  return Promise.race([tell(shop, screen), shop.failure]);
}

async function tell(shop: Shop, screen: Screen): Promise<void> {
  screen.heading('ZooKeeper, 3 Kafka brokers and five groups start in this process');
  await shop.produce('payments', BACKLOG);
  shop.keepProducing();
  const { args, url } = await shop.monitor();
  screen.detail(`zkconsumer ${args.join(' ')}`);
  screen.heading(`Open ${url}`);

  const shows = async (
    { group }: Team,
    claim: string,
    holds: (one: GroupDescription) => boolean,
  ): Promise<void> => {
    await waitFor(
      async () => holds((await (await fetch(`${url}/api/groups/${group}`)).json()) as GroupDescription),
      {
        description: `${group} ${claim}`,
        intervalMs: 250,
      },
    );
    screen.verify(`${group} ${claim}`, true);
  };
  const [stopArchive] = await Promise.all([
    shop.join(ARCHIVE, 'backup-1'),
    ...['web-1', 'web-2'].map((name) => shop.join(BILLING, name)),
    ...['depot-1', 'depot-2'].map((name) => shop.join(SHIPPING, name)),
    ...['indexer-1', 'indexer-2'].map((name) => shop.join(SEARCH, name)),
    ...['scorer-1', 'scorer-2'].map((name) => shop.join(FRAUD, name)),
  ]);
  await shows(
    BILLING,
    'is in ZooKeeper, and has two members',
    ({ kind, members }) => kind === 'zookeeper' && members === 2,
  );
  await shows(SHIPPING, 'is ready to migrate', ({ migrationPhase }) => migrationPhase === 'zookeeper');
  await shows(ARCHIVE, 'has committed offsets', ({ lag, isLagComplete }) => lag !== null && isLagComplete);
  await stopArchive();
  await shows(ARCHIVE, 'has stopped, so its partitions have no owner', ({ partitions }) =>
    partitions.every(({ marks }) => marks.includes('unowned')),
  );
  await shows(
    SEARCH,
    'is at the coordinator, and too slow: its lag grows',
    ({ kind, trend }) => kind === 'coordinator' && (trend ?? 0) > 0,
  );
  await shows(FRAUD, 'is catching up', ({ trend }) => (trend ?? 0) < 0);
  let leave = await shop.join(BILLING, 'web-3');
  await shows(BILLING, 'has got a third member', ({ members }) => members === 3);
  screen.heading(`That member leaves or joins every ${VISIT_MS / 1000} s. Ctrl-C ends the demo.`);
  for (;;) {
    await delay(VISIT_MS, shop.signal);
    await leave();
    await delay(VISIT_MS, shop.signal);
    leave = await shop.join(BILLING, 'web-3');
  }
}
