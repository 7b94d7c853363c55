/**
 * The three sets of tests. 'test' is run by `npm test` and needs only Node. 'ci' is run by `npm run test:ci`, and
 * 'release' by `npm run test:all`.
 */
export type Tier = 'test' | 'ci' | 'release';

/** The tier of the specs in each folder of spec/. The first match counts. */
const FOLDERS: Readonly<Record<string, Tier>> = {
  'unit/testing/': 'ci',
  'unit/': 'test',
  'integration/': 'test',
  'repository/': 'test',
  'package/': 'ci',
  'checkers/': 'ci',
  'browser/': 'ci',
  'real/': 'release',
  'interop/': 'release',
  'differential/': 'release',
};

/** The integration specs that `npm run test:ci` repeats on real servers. `npm run test:all` repeats the others. */
export const REAL_IN_CI = [
  'integration/zookeeperGroup/basics.spec.ts',
  'integration/zookeeperGroup/zookeeperAuth.ci.spec.ts',
  'integration/examples/consumerGroupExample.ci.spec.ts',
];

/** The tier of a path below spec/. The suffix `.ci.spec.ts` or `.release.spec.ts` overrides the tier of the folder. */
export function tierOf(file: string): Tier {
  if (file.endsWith('.ci.spec.ts')) return 'ci';
  if (file.endsWith('.release.spec.ts')) return 'release';
  const tier = Object.entries(FOLDERS).find(([folder]) => file.startsWith(folder))?.[1];
  if (tier === undefined) {
    throw new Error(`spec/${file} has no tier. Move it into one of ${Object.keys(FOLDERS).join(', ')}`);
  }
  return tier;
}
