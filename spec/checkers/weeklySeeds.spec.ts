import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';

import { ROOT } from '../tools/schedules/command/bundle';
import { readOptions } from '../tools/schedules/command/readOptions';

const WORKFLOW = readFileSync(path.join(ROOT, '.github/workflows/weekly.yml'), 'utf8');
const SCRIPT = /this week's seeds\n +run: \|\n(.*?)\n +env:/s.exec(WORKFLOW)?.[1] ?? '';
const PARTS = /part: \[(.*)\]/.exec(WORKFLOW)?.[1]?.split(', ') ?? [];

/** Runs the workflow's step on that day, with an `npm` that prints its arguments and exits with `status`. */
function runStep(day: string, part: string, status = 0): SpawnSyncReturns<string> {
  const standIns = `date() { echo ${Date.parse(day) / 1000}; }; npm() { echo "$@"; return ${status}; }`;
  const env = { ...process.env, PART: part, GITHUB_SHA: 'abc123' };
  return spawnSync('bash', ['-ec', `${standIns}\n${SCRIPT}`], { env, encoding: 'utf8' });
}

function seedsOn(day: string): number[] {
  return PARTS.flatMap((part) => {
    const options = readOptions(runStep(day, part).stdout.replace('run schedules -- ', '').trim().split(' '));
    return options === 'help' ? [] : options.seeds;
  });
}

describe('the weekly workflow', () => {
  it('plays 2,000 seeds each week that no other week has', () => {
    const seeds = ['2027-01-03', '2027-01-10', '2028-01-02'].flatMap(seedsOn);
    expect(seeds).toHaveLength(6_000);
    expect(new Set(seeds).size).toBe(6_000);
  });

  it('fails with a seed, and names the commit at which to repeat it', () => {
    const { status, stdout } = runStep('2027-01-03', '0', 1);
    expect(stdout).toContain('git checkout abc123');
    expect(status).toBe(1);
  });
});
