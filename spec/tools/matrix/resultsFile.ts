import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import { zookeeperVersions } from '../../support/cluster/kafkaJars';
import { compatibilityMarkdown } from './compatibilityMarkdown';
import type { MatrixResults } from './results';

const RESULTS = path.join(__dirname, 'results.json');
const PAGE = path.resolve(__dirname, '../../../docs/reference/compatibility.md');

/** Reads results.json. Returns empty results if the file does not exist yet. */
export function readResults(): MatrixResults {
  if (!existsSync(RESULTS)) return { cells: [] };
  return JSON.parse(readFileSync(RESULTS, 'utf8')) as MatrixResults;
}

export function writeResults(results: MatrixResults): void {
  writeFileSync(RESULTS, `${JSON.stringify(results, null, 2)}\n`);
}

/**
 * Writes docs/reference/compatibility.md from results.json and from the list of Kafka releases that the specs can run
 * with ZooKeeper.
 */
export function writePage(): void {
  writeFileSync(PAGE, compatibilityMarkdown(readResults(), zookeeperVersions()));
}
