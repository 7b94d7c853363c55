import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

import * as recipes from '../../../examples/recipes';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { LineProcess } from '../../support/LineProcess';
import { range } from '../../support/members/readOn';
import { randomOf } from '../../support/randomOf';
import { waitFor, withDeadline } from '../../support/waitFor';
import type { RecipeJob } from '../support/recipeProcess';

const NAMES = Object.keys(recipes) as RecipeJob['recipe'][];
const KILLS = 3;
const PER_RUN = 120;
const LIMIT_MS = 120_000;
const read = (file: string): string => readFileSync(path.resolve(__dirname, '../../..', file), 'utf8');

describe('the recipes', () => {
  let cluster: EmbeddedCluster;
  let folder: string;
  let child: LineProcess | undefined;

  beforeEach(async () => {
    cluster = await startCluster({ kafka: '3.9', topics: { orders: 4 } });
    folder = mkdtempSync(path.join(tmpdir(), 'recipes-'));
  });
  afterEach(async () => {
    await child?.kill();
    await cluster.stop();
    rmSync(folder, { recursive: true });
  });

  /** A static member, so that a restart need not wait for the old session. */
  function start(recipe: RecipeJob['recipe'], seed: number, killAt: number): LineProcess {
    const settings = {
      'group.membership': 'coordinator',
      'bootstrap.servers': cluster.bootstrapServers,
      'group.id': 'g',
      'group.instance.id': 'only',
      'auto.offset.reset': 'earliest',
      'auto.commit.enable': recipe !== 'committingEach',
      'auto.commit.interval.ms': 2,
    } as const;
    const job: RecipeJob = { recipe, settings, file: path.join(folder, 'stored'), seed, killAt };
    const args = [
      '--require',
      'tsx/cjs',
      path.join(__dirname, '../support/recipeProcess.ts'),
      JSON.stringify(job),
    ];
    return (child = new LineProcess({ command: process.execPath, args, onLine: () => false }));
  }

  async function runToEnd(recipe: RecipeJob['recipe']): Promise<void> {
    const last = start(recipe, 0, 0);
    const isCommitted = (): boolean =>
      cluster
        .describeTopic('orders')
        .every(
          (at) => cluster.committedOffsets('g').get('orders')?.get(at.partition)?.offset === at.endOffset,
        );
    await waitFor(isCommitted, {
      description: 'the last commit',
      timeoutMs: LIMIT_MS,
      details: () => last.logTail(),
    });
    if (recipe !== 'toTheEnd') await last.stop(LIMIT_MS);
    expect(await withDeadline(last.exited, LIMIT_MS, 'the end')).toBe('exit code 0');
  }

  it('are the ones in the docs, each under 15 lines', () => {
    const pages = ['processing', 'committing'].map((name) => read(`docs/guide/${name}.md`)).join('');
    const functions = [...read('examples/recipes.ts').matchAll(/^export async function .*?\n(.*?)^}$/gms)];
    expect(functions).toHaveLength(NAMES.length);
    for (const [whole, body = ''] of functions) {
      expect(whole.split('\n').length).toBeLessThan(15);
      expect(pages).toContain(body.replace(/^ {2}/gm, ''));
    }
  });

  it.each(NAMES)('lose nothing if the process is killed at random moments: %s', async (recipe) => {
    const random = randomOf(NAMES.indexOf(recipe));
    for (let run = 0; run < KILLS; run += 1) {
      const numbers = range(run * PER_RUN, (run + 1) * PER_RUN);
      cluster.produce(
        'orders',
        numbers.map((n) => ({ partition: n % 4, key: String(n % 7), value: String(n) })),
      );
      const { exited } = start(recipe, run, 1 + Math.floor(random() * PER_RUN));
      expect(await withDeadline(exited, LIMIT_MS, 'the crash')).toBe('signal SIGKILL');
    }
    await runToEnd(recipe);
    const stored = read(path.join(folder, 'stored')).trim().split('\n');
    expect(new Set(stored.map(Number))).toEqual(new Set(range(0, KILLS * PER_RUN)));
  });
});
