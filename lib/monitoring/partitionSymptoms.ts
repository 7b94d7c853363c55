import { errorText } from '../common/errorText';
import { groupBy } from '../common/groupBy';
import { keyOf, namesOf } from '../common/partitionNames';
import { isCorruptAtBroker, isUnauthorized } from '../fetch/fetchErrors';
import type { Stall } from '../fetch/StalledPartitions';
import { isTemporary } from '../offsets/OffsetStore';
import type { ConnectorStream } from '../stream/MessageStream';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import { queuedIn } from './Metrics';
import { PROBLEMS, type HealthProblemCode, type Symptom } from './problems';

const LOADING_ADVICE =
  "Check what the module's top level is waiting for. If loading fails and is retried, the log has the error.";
const SLOW_HANDLER_ADVICE =
  'Check that a loop reads the stream, and process its messages faster or raise max.poll.interval.ms. It gets partitions again when it asks for a message.';
const FAILING_LOOPS_ADVICE =
  'Remove the cause of the error that ends the loops, or skip the message with seek() before the next loop.';
/** A broker's CORRUPT_MESSAGE is retried and may pass, so it is not reported at once like other failed partitions. */
const CORRUPT_AT_BROKER = {
  thresholdMs: 5_000,
  advice:
    "Check the broker's log and disk, and move the leadership to another replica. The connector keeps trying. To give up the damaged messages, seek past them.",
};

/**
 * Yields symptoms for the partitions that cannot be fetched. Partitions with the same kind of problem on the same
 * broker share one symptom, because one failed broker affects many partitions.
 */
export function* fetchSymptoms(stalls: readonly Stall[]): Generator<Symptom> {
  for (const [subject, alike] of groupBy(stalls, subjectOf)) {
    const partitions = alike.map(({ partition }) => partition);
    const sinceMs = alike.reduce((first, stall) => Math.min(first, stall.sinceMs), Infinity);
    yield {
      code: codeOf(alike[0]),
      subject,
      sinceMs,
      cause: alike[0].error,
      ...(isCorruptAtBroker(alike[0].error) && CORRUPT_AT_BROKER),
      partitions,
      message: `${namesOf(partitions)} cannot be read: ${alike[0].error.message}`,
    };
  }
}

function subjectOf(stall: Stall): string {
  const kind = isCorruptAtBroker(stall.error) ? 'CORRUPT_MESSAGE' : codeOf(stall);
  return `${kind} ${stall.error.context.broker ?? ''}`;
}

function codeOf({ error, isEmpty }: Stall): HealthProblemCode {
  if (isEmpty) return 'FETCH_EMPTY';
  if (isUnauthorized(error) || isCorruptAtBroker(error)) return 'PARTITION_FAILED';
  return error.context.partition === undefined ? 'BROKER_UNREACHABLE' : 'NO_LEADER';
}

export function* failureSymptoms(owned: readonly PartitionTopicInfo[]): Generator<Symptom> {
  const waiting = owned.filter(({ failure }) => failure !== null && isTemporary(failure));
  if (waiting.length > 0) {
    yield {
      code: 'NO_POSITION',
      partitions: waiting,
      cause: waiting[0]?.failure,
      message: `${namesOf(waiting)} cannot be read until the stored offset is known: ${errorText(waiting[0]?.failure)}`,
    };
  }
  const failed = owned.filter(({ failure }) => failure !== null && !isTemporary(failure));
  for (const [subject = '', partitions] of groupBy(failed, ({ failure }) => failure?.code)) {
    yield {
      code: 'PARTITION_FAILED',
      subject,
      partitions,
      message: `${namesOf(partitions)} stopped: ${errorText(partitions[0].failure)}`,
    };
  }
  const partitions = owned.filter(({ commits }) => commits.failure !== null);
  if (partitions.length === 0) return;
  yield {
    code: 'COMMIT_FAILED',
    partitions,
    message: `the last commit of ${namesOf(partitions)} failed: ${errorText(partitions[0]?.commits.failure)}`,
  };
}

/**
 * Yields the symptoms from which the health check detects stuck streams.
 *
 * A stream that has messages to process gets a symptom even if it is healthy, unless it is paused or its loop is
 * waiting for a message. The symptom's `subject` changes whenever the application makes progress, which restarts the
 * symptom's duration. So only the symptom of a stuck stream lasts long enough to be reported.
 */
export function* streamSymptoms(
  streams: Iterable<ConnectorStream>,
  owned: readonly PartitionTopicInfo[],
): Generator<Symptom> {
  const code = 'STREAM_STALLED';
  const ownedByQueue = groupBy(owned, ({ queue }) => queue);
  for (const stream of streams) {
    const { name, queue, pollCount, isWaiting, hasLoop, isPaused, oldestTasks, loadingModule } = stream;
    const own = ownedByQueue.get(queue) ?? [];
    if (!isPaused) yield* failingLoopSymptoms(stream, own);
    if (loadingModule !== null) {
      const { partitions } = queue;
      const message = `${name} has not finished loading ${loadingModule} in its thread`;
      const threshold = stream.isLeftOut && { thresholdMs: 0 };
      yield {
        code,
        subject: `${name} loading ${pollCount}`,
        partitions,
        message,
        advice: LOADING_ADVICE,
        ...threshold,
      };
      continue;
    }
    const what = hasLoop
      ? 'has not finished its current message or batch'
      : 'has no loop that reads its messages';
    if (stream.isLeftOut && !isWaiting && queue.partitions.length === 0) {
      const message = `${name} ${what}, and has lost its partitions after max.poll.interval.ms`;
      yield { code, subject: name, message, thresholdMs: 0, advice: SLOW_HANDLER_ADVICE };
      continue;
    }
    for (const at of oldestTasks) {
      const subject = `${keyOf(at)} at offset ${at.offset}`;
      yield { code, subject, partitions: [at], message: `${name} has not finished processing ${subject}` };
    }
    const partitions = own.filter((one) => !one.isPaused && one.failure === null && queuedIn(one) > 0);
    // A stream has work if it has queued messages or the application is processing a message. Both must be checked,
    // because a rebalance can empty the queue while a message is being processed.
    const hasWork = stream.inProgress !== null || partitions.length > 0;
    if (oldestTasks.length > 0 || isPaused || isWaiting || !hasWork) continue;
    yield { code, subject: `${name} ${pollCount}`, partitions, message: `${name} ${what}` };
  }
}

/** Yields a symptom if the stream's new loops keep failing at the same messages. */
function* failingLoopSymptoms(
  { name, loopFailures }: ConnectorStream,
  owned: readonly PartitionTopicInfo[],
): Generator<Symptom> {
  const partitions: PartitionTopicInfo[] = [];
  let sinceMs = Infinity;
  for (const partition of owned) {
    const firstMs = loopFailures.failingSince(partition, PROBLEMS.STREAM_STALLED.thresholdMs);
    if (firstMs === null) continue;
    partitions.push(partition);
    sinceMs = Math.min(sinceMs, firstMs);
  }
  if (partitions.length === 0) return;
  yield {
    code: 'STREAM_STALLED',
    subject: `${name} failing`,
    sinceMs,
    partitions,
    message: `the loops of ${name} keep failing at the same messages of ${namesOf(partitions)}`,
    advice: FAILING_LOOPS_ADVICE,
  };
}
