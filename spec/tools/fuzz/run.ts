import { parseArgs } from 'node:util';

import { failureText } from './failureText';
import { Fuzzer } from './Fuzzer';

const DEFAULT_CASES = 300_000;

const HELP = `Damages responses, and compares what the package reads with slow reference decoders. Each case has a response to
Fetch with its messages, and a response to any request in any version.

  npm run fuzz -- [--cases N] [--seconds N] [--seed N] [--case N]

  --cases N      number of cases (default ${DEFAULT_CASES}, or as many as --seconds allows)
  --seconds N    stops after this time
  --seed N       repeats a run: each run prints its seed
  --case N       runs only this case
  --timeout N    seconds after which a case counts as a hang (default 120)
  --help         prints this text
`;

function number(text: string | undefined, name: string): number | undefined {
  if (text === undefined) return undefined;
  const value = Number(text);
  if (Number.isSafeInteger(value) && value >= 0) return value;
  throw new Error(`--${name} must be a non-negative integer, not ${text}`);
}

/** Runs the cases that the arguments ask for, and stops at the first failure. Returns the exit code. */
function run(): number {
  const { values } = parseArgs({
    options: {
      help: { type: 'boolean', short: 'h' },
      cases: { type: 'string' },
      seconds: { type: 'string' },
      seed: { type: 'string' },
      case: { type: 'string' },
      timeout: { type: 'string' },
    },
  });
  if (values.help === true) {
    process.stdout.write(HELP);
    return 0;
  }
  const seconds = number(values.seconds, 'seconds');
  const only = number(values.case, 'case');
  const cases = number(values.cases, 'cases') ?? (seconds === undefined ? DEFAULT_CASES : Infinity);
  // A new seed for each run finds more bugs over time; it is printed, so that each run can be repeated.
  const seed = number(values.seed, 'seed') ?? Date.now() % 1_000_000;
  process.stdout.write(`seed ${seed}\n`);
  const timeout = number(values.timeout, 'timeout');
  const fuzzer = new Fuzzer(seed, timeout === undefined ? undefined : timeout * 1000);
  const maxMs = seconds === undefined ? undefined : seconds * 1000;
  const failed = only === undefined ? fuzzer.run(0, cases, maxMs) : fuzzer.run(only, 1);
  process.stdout.write(fuzzer.report.toString());
  if (failed === null) {
    process.stdout.write('all responses were decoded like the reference decoder does\n');
    return 0;
  }
  process.stdout.write(failureText(failed, seed));
  return 1;
}

function main(): number {
  try {
    return run();
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n\n${HELP}`);
    return 2;
  }
}

process.exitCode = main();
