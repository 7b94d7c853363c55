import { kafkaVersions, usesZookeeper, zookeeperVersions } from '../../support/cluster/kafkaJars';
import { codeState } from './codeState';
import { membershipsOn } from './releases';
import { withCells, withGroup } from './results';
import { readResults, writePage, writeResults } from './resultsFile';
import { runCell } from './runCell';
import { runGroup } from './runGroup';
import { redReasons, verdictsOf } from './verdict';

const HELP = `npm run matrix [-- [--groups] RELEASE...] runs groups against real clusters: ${kafkaVersions().join(', ')}
(default: all), and writes spec/tools/matrix/results.json and docs/reference/compatibility.md.
--groups runs only the rows of the table under "Coordinator groups".`;

/**
 * `npm run matrix [-- RELEASE...]`: tests the given Kafka releases (by default all), one after the other. Writes
 * results.json and docs/reference/compatibility.md after each release. The exit code is 1 if a test fails.
 *
 * A run that ends with the newest release also checks that every required Kafka and ZooKeeper version has a result, and
 * exits with 1 if one has none.
 */
async function main(args: readonly string[]): Promise<number> {
  const asked = args.filter((arg) => arg !== '--groups');
  if (asked.includes('--help') || asked.includes('-h')) {
    console.log(HELP);
    return 0;
  }
  const releases = kafkaVersions();
  const unknown = asked.filter((release) => !releases.includes(release));
  if (unknown.length > 0) throw new Error(`Unknown release: ${unknown.join(', ')}\n\n${HELP}`);
  const state = await codeState();
  let red = 0;
  for (const release of asked.length > 0 ? asked : releases) {
    console.log(release);
    const startedMs = performance.now();
    const say = (text: string): void =>
      console.log(`  ${((performance.now() - startedMs) / 1000).toFixed(1).padStart(5)} s  ${text}`);
    const judge = (reasons: readonly string[]): void => {
      for (const reason of reasons) console.log(`  RED: ${reason}`);
      if (reasons.length > 0) red += 1;
    };
    if (usesZookeeper(release) && !args.includes('--groups')) {
      const cell = { ...(await runCell(release, say)), ...state };
      judge(redReasons(cell));
      writeResults(withCells(readResults(), [cell]));
    }
    for (const membership of membershipsOn(release)) {
      say(`a group with group.membership=${membership}`);
      const group = { kafka: release, membership, errors: await runGroup(release, membership), ...state };
      judge(group.errors);
      writeResults(withGroup(readResults(), group));
    }
    writePage();
  }
  const { lacks } = verdictsOf(readResults(), zookeeperVersions());
  for (const lack of lacks) console.log(`No cell covers ${lack}`);
  console.log(red === 0 ? 'all cells are green' : `${red} cells are red`);
  const reachesEnd = asked.length === 0 || asked.at(-1) === releases.at(-1);
  return red > 0 || (reachesEnd && lacks.length > 0) ? 1 : 0;
}

void main(process.argv.slice(2)).then(
  (code) => (process.exitCode = code),
  (error: unknown) => {
    console.error(error instanceof Error ? error.message : error);
    process.exitCode = 1;
  },
);
