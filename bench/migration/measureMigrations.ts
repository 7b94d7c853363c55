import { setTimeout as delay } from 'node:timers/promises';

import { GroupAdmin } from '../../lib/admin';
import { WAIT_LIMIT_MS } from '../../spec/support/waitFor';
import { nodeCommand } from '../commands';
import { GroupProcess } from '../rebalance/GroupProcess';
import { groupSilencesOf } from '../rebalance/silences';
import { SteadyLoad } from '../rebalance/SteadyLoad';
import { bootstrapServersOf, type Surroundings } from '../surroundings';
import { phaseTimesOf } from './phaseTimes';
import { DIRECTIONS, MIGRATION, STORE_TITLES, STORES, type Store } from './plan';
import type { MigrationRun, MigrationRuns, SwitchFigures } from './results';

const TOPICS = ['bench-migration'];
const MEMBERS = Array.from({ length: MIGRATION.members }, (_, at) => `member-${at}`);
/** The group member whose view of the migration is used to time each phase. */
const WITNESS = 'member-0';

const STORE_SETTINGS: Readonly<Record<Store, object>> = {
  zookeeper: {},
  kafka: { 'offsets.storage': 'kafka', 'dual.commit.enabled': false },
};

/**
 * Puts a new topic under steady load, and measures the migration of one group for each offset store (ZooKeeper and
 * Kafka).
 */
export async function measureMigrations(surroundings: Surroundings, rounds: number): Promise<MigrationRuns> {
  const { log } = surroundings;
  await using load = await SteadyLoad.start(surroundings, TOPICS, MIGRATION.partitions, MIGRATION);
  const runs: [Store, MigrationRun][] = [];
  for (const store of STORES) {
    log(`offsets in ${STORE_TITLES[store]}`);
    const run = await measureGroup(surroundings, store, rounds).catch((error: unknown) => {
      log(`  RED: ${String(error)}`);
      return { red: String(error) };
    });
    load.assertRunning();
    runs.push([store, run]);
  }
  return Object.fromEntries(runs) as MigrationRuns;
}

async function measureGroup(
  { cluster, log }: Surroundings,
  store: Store,
  rounds: number,
): Promise<MigrationRun> {
  const group = `bench-migration-${store}`;
  const servers = {
    'zookeeper.connect': cluster.zookeeperConnect,
    'bootstrap.servers': bootstrapServersOf(cluster),
  };
  const settings = {
    ...servers,
    ...STORE_SETTINGS[store],
    'group.id': group,
    'group.membership': 'migrating',
  };
  await using members = new GroupProcess(nodeCommand('connectorGroup', settings));
  for (const name of MEMBERS) members.join(name, TOPICS);
  await members.untilShared(MEMBERS, MIGRATION.partitions);
  const admin = new GroupAdmin(servers);
  const wait = { waitMs: WAIT_LIMIT_MS };
  await admin.migrationStatus(group, wait);
  await members.untilAllDeliver(Date.now());

  const commands = {
    switch: () => admin.switchToCoordinator(group, wait),
    back: () => admin.switchToZookeeper(group, wait),
  };
  const switches: SwitchFigures[] = [];
  for (let round = 1; round <= rounds; round++) {
    for (const direction of DIRECTIONS) {
      const figures = await watch(members, commands[direction]);
      const { silenceMs, calmMs, tookMs, repeated } = figures;
      log(
        `  round ${round}, ${direction}: took ${tookMs} ms, silent for ${silenceMs} ms (calm: ${calmMs} ms), ${repeated} repeated`,
      );
      switches.push({ direction, ...figures });
    }
  }
  return { switches };
}

async function watch(
  members: GroupProcess,
  command: () => Promise<unknown>,
): Promise<Omit<SwitchFigures, 'direction'>> {
  members.forget();
  const fromMs = Date.now();
  await command();
  await members.untilAllDeliver(Date.now());
  const calmMs = Date.now();
  const toMs = calmMs + MIGRATION.calmMs;
  await delay(MIGRATION.calmMs);
  await members.untilAllDeliver(toMs);
  return {
    ...groupSilencesOf(members.readings, { fromMs, calmMs, toMs }),
    tookMs: calmMs - fromMs,
    phasesMs: phaseTimesOf(members.phasesOf(WITNESS), fromMs),
  };
}
