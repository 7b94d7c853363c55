import { MAX_INT } from '../common/delay';
import { GENERATOR, isGeneratorFunction } from '../common/isGeneratorFunction';
import type { Logger } from '../common/logger';
import { shownValue } from '../common/shownValue';
import type {
  BatchOptions,
  ForEachInThreadOptions,
  ForEachOptions,
  KafkaStream,
  NextOffset,
  StreamOptions,
  WindowOptions,
} from '../common/types';
import { unknownNameProblems, wrongArguments } from '../common/wrongArguments';
import { decoders, isAwaited } from './decoders';

/** Maps the name of each method that reads a stream to the type of its options. */
interface OptionsOfLoops {
  readonly messages: NonNullable<Parameters<KafkaStream['messages']>[0]>;
  readonly batches: NonNullable<Parameters<KafkaStream['batches']>[0]>;
  readonly toReadable: NonNullable<Parameters<KafkaStream['toReadable']>[0]>;
  readonly forEach: NonNullable<Parameters<KafkaStream['forEach']>[1]>;
  readonly forEachBatch: NonNullable<Parameters<KafkaStream['forEachBatch']>[1]>;
  readonly forEachInThread: ForEachInThreadOptions;
  readonly forEachWindow: WindowOptions;
}

/** Validates the value of an option. Returns null if it is valid, otherwise a description of the valid values. */
type Rule = (value: unknown) => string | null;

const STREAM_OPTION_NAMES = Object.keys({
  keyDecoder: true,
  valueDecoder: true,
  signal: true,
  partitions: true,
} satisfies Record<keyof StreamOptions<unknown, unknown>, true>);

const DECODER_OPTIONS = ['keyDecoder', 'valueDecoder'] as const;

const until: Rule = (value) =>
  value === 'end' || (Array.isArray(value) && value.every(isNextOffset))
    ? null
    : "'end' or a list of { topic, partition, nextOffset } with whole numbers, as admin.listOffsets returns it";
const aFunction: Rule = (value) => {
  if (isGeneratorFunction(value)) return 'a plain or async function';
  return typeof value === 'function' ? null : 'a function';
};
const BATCH_RULES = {
  maxMessages: wholeFrom(1),
  minMessages: wholeFrom(1),
  maxWaitMs: durationFrom(0),
};
const WORK_RULES = {
  until,
  retries: (value: unknown) => (value === Infinity ? null : wholeFrom(0)(value)),
  retryDelayMs: aFunction,
  onFailure: aFunction,
  notBefore: aFunction,
};
const FOR_EACH_RULES = {
  ...WORK_RULES,
  concurrency: wholeFrom(1),
  order: oneOf('partition', 'key', 'none'),
  maxAhead: wholeFrom(1),
};

/**
 * The validation rules for the options of each method. The option `signal`, which every method takes, is checked
 * separately.
 */
const RULES: {
  readonly [L in keyof OptionsOfLoops]: Readonly<Record<Exclude<keyof OptionsOfLoops[L], 'signal'>, Rule>>;
} = {
  messages: { until },
  batches: { ...BATCH_RULES, until },
  toReadable: {},
  forEach: FOR_EACH_RULES,
  forEachBatch: {
    ...FOR_EACH_RULES,
    ...BATCH_RULES,
    autoMark: (value) => (typeof value === 'boolean' ? null : 'true or false'),
  },
  forEachInThread: { ...WORK_RULES, workerData: () => null },
  forEachWindow: { periodMs: durationFrom(1), until },
};

/** Throws for stream options that would otherwise fail only at the first message, or silently have no effect. */
export function assertStreamOptions(options: StreamOptions<unknown, unknown>): void {
  const problems = unknownNameProblems(options, STREAM_OPTION_NAMES, 'the options of the streams');
  for (const name of DECODER_OPTIONS) {
    const decoder: unknown = options[name];
    if (decoder === undefined || typeof decoder === 'function' || isAwaited(decoder)) continue;
    problems.push(`${name} must be a function, such as decoders.utf8, not ${typeof decoder}`);
  }
  const wrongSignal = signalProblem(options.signal);
  if (wrongSignal !== null) problems.push(wrongSignal);
  if (problems.length > 0) throw wrongArguments(problems);
}

/**
 * Warns if a decoder option is present but undefined. That is often a typo, such as `decoders.string` for
 * `decoders.utf8`. It is only a warning, because a program may also pass undefined deliberately.
 */
export function warnOfUndefinedDecoders(options: StreamOptions<unknown, unknown>, logger: Logger): void {
  for (const name of DECODER_OPTIONS) {
    if (!(name in options) || options[name] !== undefined) continue;
    logger.warn(
      `${name} is undefined, so ${name === 'keyDecoder' ? 'keys' : 'values'} are delivered as Buffers. Check the name of the ` +
        `decoder (decoders has ${Object.keys(decoders).join(', ')}), or leave the option out if you want Buffers`,
    );
  }
}

/**
 * Validates the options of a method that reads a stream, such as `forEach`. `loop` is the method's name. Throws if
 * `options` is not an object, or contains an unknown option or an invalid value.
 */
export function assertLoopOptions(loop: keyof OptionsOfLoops, options: object): void {
  const problems = unknownNameProblems(
    options,
    ['signal', ...Object.keys(RULES[loop])],
    `the options of ${loop}`,
  );
  for (const [name, rule] of Object.entries<Rule>(RULES[loop])) {
    const value: unknown = Reflect.get(options, name);
    const valid = value === undefined ? null : rule(value);
    if (valid === null) continue;
    problems.push(`${loop}: ${name} must be ${valid}, not ${shownOption(value)}`);
  }
  if (problems.length === 0) problems.push(...fillProblems(loop, options), ...retryProblems(loop, options));
  const wrongSignal = signalProblem(Reflect.get(options, 'signal'));
  if (wrongSignal !== null) problems.push(wrongSignal);
  if (problems.length > 0) throw wrongArguments(problems);
}

function shownOption(value: unknown): string {
  if (typeof value === 'number') return String(value);
  return isGeneratorFunction(value) ? GENERATOR : shownValue(value);
}

function fillProblems(loop: string, { minMessages, maxMessages, maxWaitMs }: BatchOptions): string[] {
  if (minMessages === undefined) {
    return maxWaitMs === undefined
      ? []
      : [`${loop}: maxWaitMs needs minMessages, the number of messages that a batch waits for`];
  }
  return minMessages > (maxMessages ?? minMessages)
    ? [`${loop}: minMessages (${minMessages}) must not be more than maxMessages (${String(maxMessages)})`]
    : [];
}

function retryProblems(loop: string, { retries, retryDelayMs }: ForEachOptions): string[] {
  return retryDelayMs !== undefined && retries === undefined
    ? [`${loop}: retryDelayMs needs retries, which limits the attempts and may be Infinity`]
    : [];
}

export function maxMessagesOf(
  { minMessages = 1, maxMessages }: BatchOptions,
  { maxPollRecords }: { readonly maxPollRecords: number },
): number {
  return maxMessages ?? Math.max(minMessages, maxPollRecords);
}

/**
 * Returns an error text if the value is neither an AbortSignal nor undefined, otherwise null. It checks for an
 * `addEventListener` method, because `instanceof` would reject a valid signal from another realm (such as a `vm`
 * context).
 */
export function signalProblem(signal: unknown): string | null {
  if (signal === undefined) return null;
  const { addEventListener } = (signal ?? {}) as { addEventListener?: unknown };
  return typeof addEventListener === 'function'
    ? null
    : `signal must be an AbortSignal, not ${typeof signal}`;
}

export function assertWork(loop: 'forEach' | 'forEachBatch' | 'forEachWindow', work: unknown): void {
  if (isGeneratorFunction(work))
    throw wrongArguments([`${loop} takes a plain or async function, not ${GENERATOR}`]);
  if (typeof work === 'function') return;
  const handler = ['eachMessage', 'eachBatch'].find((name) => name in Object(work));
  const got =
    handler === undefined ? shownValue(work) : `an object with ${handler}: pass that function itself`;
  const place = loop === 'forEachWindow' ? 'second' : 'first';
  throw wrongArguments([`${loop} takes a function as its ${place} argument, not ${got}`]);
}

/**
 * Throws if `stream.commitOffsets` was called with arguments. Ignoring the arguments would commit other offsets than
 * the caller intends.
 */
export function assertNoOffsets(given: readonly unknown[]): void {
  if (given.every((one) => one === undefined)) return;
  throw wrongArguments([
    'stream.commitOffsets takes no arguments; pass positions to connector.commitOffsets',
  ]);
}

function isNextOffset(entry: unknown): boolean {
  const { topic, partition, nextOffset } = (entry ?? {}) as Partial<Record<keyof NextOffset, unknown>>;
  return typeof topic === 'string' && [partition, nextOffset].every((one) => wholeFrom(0)(one) === null);
}

function wholeFrom(min: number): Rule {
  return (value) =>
    Number.isSafeInteger(value) && Number(value) >= min ? null : `a whole number from ${min}`;
}

/** Accepts the milliseconds that a timer can wait. */
function durationFrom(min: number): Rule {
  return (value) =>
    wholeFrom(min)(value) === null && Number(value) <= MAX_INT
      ? null
      : `a whole number from ${min} to ${MAX_INT}`;
}

function oneOf(...choices: readonly string[]): Rule {
  return (value) =>
    choices.some((one) => one === value) ? null : choices.map((one) => `'${one}'`).join(' or ');
}
