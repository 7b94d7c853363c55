import { ConnectorError } from './errors';
import { excerpt } from './excerpt';
import { shownValue } from './shownValue';
import { didYouMean } from './unknownNames';

/**
 * Maps options of kafkajs's `run` and `subscribe` to their equivalents in this package, for hints in error messages.
 */
const KAFKAJS_OPTIONS: ReadonlyMap<string, string> = new Map([
  ['autoCommit', 'the setting auto.commit.enable'],
  ['autoCommitInterval', 'the setting auto.commit.interval.ms'],
  ['fromBeginning', 'the setting auto.offset.reset'],
  ['partitionsConsumedConcurrently', 'the option concurrency of forEach'],
  ['eachBatchAutoResolve', 'the option autoMark of forEachBatch'],
]);

/** Creates the CONFIG_INVALID error for invalid arguments from the application. It lists all problems. */
export function wrongArguments(problems: readonly string[], cause?: unknown): ConnectorError {
  return new ConnectorError('CONFIG_INVALID', problems.join('\n'), { faults: problems, cause });
}

/**
 * Returns one message for each unknown key in an options object, because a misspelt option would silently have no
 * effect.
 *
 * @param subject - describes the object in the messages, such as `the options of the streams`
 * @throws ConnectorError CONFIG_INVALID if the value is not an object
 */
export function unknownNameProblems(given: unknown, known: readonly string[], subject: string): string[] {
  if (typeof given !== 'object' || given === null) {
    throw wrongArguments([`${subject} must be an object, not ${shownValue(given)}`]);
  }
  const unknown = Object.keys(given).filter((name) => !known.includes(name));
  return unknown.map((name) => `Unknown name ${excerpt(name)} in ${subject}${rightNames(name, known)}`);
}

/**
 * Returns the advice to append to a message about an unknown name: the equivalent of a kafkajs option, a similar valid
 * name, or else the list of all valid names.
 */
export function rightNames(name: string, known: readonly string[]): string {
  const instead = KAFKAJS_OPTIONS.get(name);
  if (instead !== undefined) return `. Use ${instead}`;
  const hint = didYouMean(name, known);
  return hint === undefined ? `. Valid names: ${known.join(', ')}` : `. ${hint}`;
}
