import { createContext, Script, type Context } from 'node:vm';

import type { RegexNode } from './regexTree';

/** The global object of the `vm` context. Its `run` property is the function to execute with a timeout. */
interface Job {
  run: () => void;
}

/**
 * The `vm` context and script that run a function with a timeout. They are created on first use, because that takes a
 * millisecond and most regexes never need them.
 */
let guarded: { readonly job: Job; readonly context: Context; readonly script: Script } | null = null;

/**
 * Runs `work` with a timeout, which can interrupt even a regex match. The timeout adds about 50 microseconds.
 *
 * @returns true if `work` has finished, and false if it was interrupted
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

/** Upper bounds for the cost of matching a regex node at one position in a topic name. */
interface Effort {
  /** The number of different ways in which the node can match. The rest of the regex may be tried once for each. */
  readonly ways: number;
  /** The number of steps needed to try every way in which the node can match. */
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
  // The length of the name limits only the optional repetitions. The required ones always count, because they may match
  // an empty string. This also keeps `ways` and `steps` at 1 or more, so no node can cancel out the cost of another.
  const maxRepeats = Math.max(node.min, Math.min(node.max, topicLength + 1));
  // If the body can match in only one way, the node has one way to match for each possible number of repetitions.
  const ways = each.ways === 1 ? maxRepeats - node.min + 1 : (each.ways + 1) ** maxRepeats;
  return { ways: node.mode === 'possessive' ? 1 : ways, steps: Math.max(ways, maxRepeats, 1) * each.steps };
}

function ofSequence(first: Effort, second: Effort): Effort {
  return { ways: first.ways * second.ways, steps: first.steps + first.ways * second.steps };
}

function ofChoice(one: Effort, other: Effort): Effort {
  return { ways: one.ways + other.ways, steps: one.steps + other.steps };
}
