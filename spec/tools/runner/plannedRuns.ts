import type { ClusterKind } from '../../support/cluster/clusterKinds';
import { canUseRealClusters } from './canUseRealClusters';
import { usesJava, type Requirement } from './requirements';
import type { Selection } from './runJest';
import type { RunnerArguments } from './runnerArguments';
import { projectOf, specFiles } from './specFiles';

/** One jest process. */
export interface PlannedRun {
  readonly name: string;
  readonly selection: Selection;
  /** Added to the environment. */
  readonly env: Readonly<Record<string, string>>;
  readonly needs: Requirement;
}

const NEEDS_OF_PROJECTS: Readonly<Record<string, Requirement>> = { unit: 'node', package: 'node' };
const NEEDS_OF_FILES: Readonly<Record<string, Requirement>> = {
  'interop/kafkajs/group.spec.ts': 'node',
  'interop/kcat/group.spec.ts': 'kcat',
  'differential/clients/kafkajs.spec.ts': 'node',
  'differential/clients/kcat.spec.ts': 'kcat',
  'checkers/schedules.plantedDefects.spec.ts': 'node',
  'integration/schedules.spec.ts': 'node',
};
/** The end of the names of slow spec files, which run only with `--full`. */
const ONLY_IN_FULL = '.full.spec.ts';

/** Plans one process for the unit specs, and one for each other file. What needs only Node comes first. */
export async function plannedRuns({ patterns, clusters, full }: RunnerArguments): Promise<PlannedRun[]> {
  const files = (await specFiles(patterns)).filter((file) => full || !file.endsWith(ONLY_IN_FULL));
  const unit = files.filter((file) => projectOf(file) === 'unit');
  const runs: PlannedRun[] = [];
  if (unit.length > 0) {
    const selection = patterns.length === 0 ? { project: 'unit' } : { files: unit };
    runs.push({ name: 'unit', selection, env: {}, needs: 'node' });
  }
  runs.push(...files.filter((file) => !unit.includes(file)).flatMap((file) => runsOf(file, clusters, full)));
  return [...runs.filter(({ needs }) => !usesJava(needs)), ...runs.filter(({ needs }) => usesJava(needs))];
}

function runsOf(file: string, clusters: readonly ClusterKind[], full: boolean): PlannedRun[] {
  const selection = { files: [file] };
  const project = projectOf(file);
  if (project !== 'integration') {
    const needs =
      NEEDS_OF_FILES[file] ?? NEEDS_OF_PROJECTS[project] ?? (/kerberos/i.test(file) ? 'kerberos' : 'java');
    const env: PlannedRun['env'] = full && project === 'interop' ? { INTEROP: 'full' } : {};
    return [{ name: file, selection, env, needs }];
  }
  const kinds: readonly ClusterKind[] = canUseRealClusters(file) ? clusters : ['embedded'];
  return kinds.map((kind) => ({
    name: `${file} (${kind})`,
    selection,
    env: { CLUSTERS: kind },
    needs: kind === 'real' ? 'java' : 'node',
  }));
}
