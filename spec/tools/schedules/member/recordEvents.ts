import type { Logger, ZookeeperConsumerConnector } from '../../../../lib';
import { keyOf } from '../../../../lib/common/partitionNames';
import { nowMs, type MemberFact } from '../check/History';

/** Adds a fact to the history. `atMs` defaults to the current time. */
export type Recorder = (fact: MemberFact, atMs?: number) => void;

/**
 * Records the connector's events. Returns a function that records which partitions the member owns. Call that function
 * where the connector emits no event, for example in a rebalance listener.
 */
export function recordEvents(connector: ZookeeperConsumerConnector, record: Recorder): () => void {
  connector.on('session:connected', ({ sessionId }) => record({ type: 'session', id: sessionId }));
  connector.on('rebalance:started', ({ trigger }) => record({ type: 'attempt', trigger }));
  connector.on('migration:changed', ({ phase }) => record({ type: 'phase', phase }));
  /**
   * Whether the current rebalance has had the step `claim`. Only ZooKeeper rebalances have that step, so this flag
   * tells whether the assignment came from ZooKeeper or from the coordinator.
   */
  let hasClaimed = false;
  const recordOwned = (): void => {
    const partitions = connector
      .ownedPartitions()
      .map((at) => ({ partition: keyOf(at), position: at.nextOffset, thread: at.threadId }));
    record({ type: 'assigned', partitions, side: hasClaimed ? 'zookeeper' : 'coordinator' });
  };
  connector.on('rebalance:step', ({ step, durationMs }) => {
    if (step === 'claim') hasClaimed = true;
    if (step === 'stop-fetchers') record({ type: 'drained', sinceMs: nowMs() - durationMs });
    if (step !== 'start-fetchers') return;
    recordOwned();
    hasClaimed = false;
  });
  connector.on('rebalance:failed', ({ error }) => {
    hasClaimed = false;
    if (error.message.includes('still have another owner')) record({ type: 'claim refused' });
  });
  connector.on('rebalance:finished', () => record({ type: 'rebalanced' }));
  for (const type of ['released', 'lost'] as const)
    connector.on(`partitions:${type}`, ({ partitions }) =>
      record({ type, partitions: partitions.map(keyOf) }),
    );
  connector.on('offset:reset', (at) =>
    record({ type: 'reset', partition: keyOf(at), from: at.from, to: at.to }),
  );
  return recordOwned;
}

export function recordingLogger(record: Recorder): Logger {
  // The connector logs a repeated error at the level `debug`, so look for failed commits in debug messages too.
  const debug = (message: string): void => {
    if (message === 'could not commit') record({ type: 'not committed' });
  };
  const log = (message: string, fields: object = {}): void => {
    const cause = 'error' in fields && fields.error instanceof Error ? `: ${fields.error.message}` : '';
    record({ type: 'log', text: message + cause });
    if (/^the new positions of .* could not be committed/.test(message)) record({ type: 'not committed' });
    const ignored = /^commitOffsets has ignored offset \d+ of (\S+):/.exec(message)?.[1];
    if (ignored !== undefined) record({ type: 'commit ignored', partition: ignored });
    debug(message);
  };
  return { debug, info: log, warn: log, error: log };
}
