import { measure } from '../../spec/tools/deploys/measure';
import { nameOf } from '../../spec/tools/deploys/Workload';
import { DEPLOY_CELLS, type MeasuredCell } from './plan';

export async function measureDeploys(log: (line: string) => void): Promise<{ cells: MeasuredCell[] }> {
  const cells: MeasuredCell[] = [];
  for (const cell of DEPLOY_CELLS) {
    log(nameOf(cell));
    cells.push({ ...cell, ...(await measure(cell)) });
  }
  return { cells };
}
