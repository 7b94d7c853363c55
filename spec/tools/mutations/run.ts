import { cp, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';

import { edited, type Mutation, type NamedSpec } from './mutation';
import { MUTATIONS } from './mutations';
import { runJest } from './runJest';

const ROOT = path.resolve(__dirname, '../../..');
/**
 * Mutations run in temporary copies of the repository. The paths in `COPIED` are copied, and those in `LINKED` are
 * symlinked.
 */
const COPIED = ['lib', 'spec', 'package.json', 'jest.config.js'];
const LINKED = ['node_modules', '.cluster'];
/**
 * How many mutations run at once. The number can exceed the core count, because the tests mostly wait: a test that
 * catches a fault often runs until its timeout.
 */
const COPIES = Math.min(12, 3 * availableParallelism());

interface Outcome {
  readonly word: 'caught' | 'NOT CAUGHT' | 'broken' | 'no such test' | 'fails anyway';
  /** How the test failed. */
  readonly failure: string;
}

/**
 * Applies each mutation to a copy of the code, and runs the test that should catch it. If `wanted` is not empty, only
 * the mutations whose description contains one of its strings are run. Returns the exit code.
 */
async function main(wanted: readonly string[], isVerbose: boolean): Promise<number> {
  const mutations = MUTATIONS.filter(
    ({ fault }) => wanted.length === 0 || wanted.some((text) => fault.includes(text)),
  );
  if (mutations.length === 0) {
    process.stderr.write(
      `No fault contains "${wanted.join('" or "')}". The faults are listed in spec/tools/mutations.\n`,
    );
    return 1;
  }
  // A fresh clone has no .cluster folder, and a spec could not create the folder through a dangling symlink.
  await mkdir(path.join(ROOT, '.cluster'), { recursive: true });
  const parent = await mkdtemp(path.join(tmpdir(), 'mutations-'));
  try {
    const copies = mutations.slice(0, COPIES).map((_, index) => path.join(parent, String(index)));
    for (const copy of copies) {
      for (const name of COPIED) await cp(path.join(ROOT, name), path.join(copy, name), { recursive: true });
      for (const name of LINKED) await symlink(path.join(ROOT, name), path.join(copy, name));
    }
    const wrong = await namesThatDoNotPass(copies, mutations);
    let caught = 0;
    await inCopies(copies, mutations, async (copy, mutation) => {
      const outcome = wrong.get(mutation.spec.test) ?? (await outcomeOf(copy, mutation));
      if (outcome.word === 'caught') caught += 1;
      process.stdout.write(`${outcome.word.padEnd(12)} ${mutation.fault}\n  -> ${mutation.spec.test}\n`);
      if (isVerbose) process.stdout.write(`${outcome.failure.replace(/^/gm, '     | ')}\n`);
    });
    process.stdout.write(`${caught} of ${mutations.length} faults are caught\n`);
    return caught === mutations.length ? 0 : 1;
  } finally {
    await rm(parent, { recursive: true, force: true });
  }
}

/** Calls `work` for each item, in parallel. Each running call has one of the repository's `copies` to itself. */
async function inCopies<T>(
  copies: readonly string[],
  items: Iterable<T>,
  work: (copy: string, item: T) => Promise<void>,
): Promise<void> {
  const shared = [...items].values();
  await Promise.all(
    copies.map(async (copy) => {
      for (const item of shared) await work(copy, item);
    }),
  );
}

/**
 * Runs the mutations' tests on the unchanged code. Returns a map from test name to outcome for each test that fails or
 * does not exist.
 */
async function namesThatDoNotPass(
  copies: readonly string[],
  mutations: readonly Mutation[],
): Promise<Map<string, Outcome>> {
  const wrong = new Map<string, Outcome>();
  const byFile = new Map<string, NamedSpec[]>();
  for (const { spec } of mutations) byFile.set(spec.file, [...(byFile.get(spec.file) ?? []), spec]);
  await inCopies(copies, byFile, async (copy, [file, specs]) => {
    const results = await runJest(copy, file, new Set(specs.map(({ test }) => test)));
    for (const { test } of specs) {
      const { status, failure = '' } = results.get(test) ?? {};
      if (status !== 'passed') wrong.set(test, { word: status ? 'fails anyway' : 'no such test', failure });
    }
  });
  return wrong;
}

async function outcomeOf(folder: string, { edits, spec }: Mutation): Promise<Outcome> {
  const originals = new Map<string, string>();
  try {
    for (const edit of edits) {
      const file = path.join(folder, edit.file);
      const text = await readFile(file, 'utf8');
      if (!originals.has(file)) originals.set(file, text);
      await writeFile(file, edited(text, edit));
    }
    const result = (await runJest(folder, spec.file, new Set([spec.test]))).get(spec.test);
    // A missing result means that the mutated code could not be loaded, which does not count as catching the fault.
    if (result === undefined) return { word: 'broken', failure: '' };
    return { word: result.status === 'failed' ? 'caught' : 'NOT CAUGHT', failure: result.failure };
  } finally {
    for (const [file, text] of originals) await writeFile(file, text);
  }
}

const { values, positionals } = parseArgs({
  options: { verbose: { type: 'boolean', default: false } },
  allowPositionals: true,
});
void main(positionals, values.verbose).then((code) => (process.exitCode = code));
