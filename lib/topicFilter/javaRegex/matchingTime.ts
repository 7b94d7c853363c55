import { createContext, Script, type Context } from 'node:vm';

import type { RegexNode } from './regexTree';

/** The work to run in the context. */
interface Job {
  run: () => void;
}

/** Created at the first use, because it costs a millisecond and most regexes do not need it. */
let guarded: { readonly job: Job; readonly context: Context; readonly script: Script } | null = null;

/**
 * Runs `work`, and interrupts it after this time, even while it matches a regex. Setting the limit costs about 50
 * microseconds.
 *
 * @returns false if it was interrupted
 */
export function finishesWithin(limitMs: number, work: () => void): boolean {
  if (guarded === null) {
    const job: Job = { run: () => undefined };
    guarded = { job, context: createContext(job), script: new Script('run()') };
  }
  const { job, context, script } = guarded;
  job.run = work;
  try {
    script.runInContext(context, { timeout: Math.max(1, Math.ceil(limitMs)) });
    return true;
  } catch (error) {
    if (isTimeout(error)) return false;
    throw error;
  }
}

function isTimeout(error: unknown): boolean {
  return (
    typeof error === 'object' &&
    error !== null &&
    'code' in error &&
    error.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT'
  );
}

/** Upper bounds for one position in a topic name. */
interface Effort {
  /** In how many ways a node may match there. What follows is tried this often. */
  readonly ways: number;
  /** The steps to try all of these ways. */
  readonly steps: number;
}

/**
 * An upper bound for the steps that a backtracking engine needs to match a topic name of this length; Infinity if the
 * number is too large.
 */
export function matchingSteps(tree: RegexNode, topicLength: number): number {
  return effortOf(tree, topicLength).steps;
}

function effortOf(node: RegexNode, topicLength: number): Effort {
  const within = (part: RegexNode): Effort => effortOf(part, topicLength);
  switch (node.kind) {
    case 'chars':
    case 'anchor':
      return { ways: 1, steps: 1 };
    case 'look':
    case 'atomic':
      return { ways: 1, steps: within(node.body).steps };
    case 'group':
      return within(node.body);
    case 'sequence':
      return node.parts.map(within).reduce(ofSequence, { ways: 1, steps: 1 });
    case 'choice':
      return node.options.map(within).reduce(ofChoice);
    case 'repeat':
      break;
  }
  const body = within(node.body);
  const each = node.mode === 'possessive' ? { ways: 1, steps: body.steps } : body;
  const maxRepeats = Math.min(node.max, topicLength + 1);
  // If each repetition matches in one way, there is one way for each number of repetitions.
  const ways = each.ways === 1 ? maxRepeats - node.min + 1 : (each.ways + 1) ** maxRepeats;
  return { ways: node.mode === 'possessive' ? 1 : ways, steps: Math.max(ways, maxRepeats, 1) * each.steps };
}

function ofSequence(first: Effort, second: Effort): Effort {
  return { ways: first.ways * second.ways, steps: first.steps + first.ways * second.steps };
}

function ofChoice(one: Effort, other: Effort): Effort {
  return { ways: one.ways + other.ways, steps: one.steps + other.steps };
}
