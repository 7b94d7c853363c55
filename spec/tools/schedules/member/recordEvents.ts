import type { Logger, ZookeeperConsumerConnector } from '../../../../lib';
import { keyOf } from '../../../../lib/common/partitionNames';
import { nowMs, type MemberFact } from '../check/History';

/** @param atMs - default: now */
export type Recorder = (fact: MemberFact, atMs?: number) => void;

export function recordEvents(connector: ZookeeperConsumerConnector, record: Recorder): void {
  let attemptMs = 0;
  connector.on('session:connected', ({ sessionId }) => record({ type: 'session', id: sessionId }));
  connector.on('rebalance:started', ({ trigger }) => {
    attemptMs = nowMs();
    record({ type: 'log', text: `rebalance: ${trigger}` });
  });
  connector.on('rebalance:step', ({ step, durationMs }) => {
    if (step === 'stop-fetchers') record({ type: 'drained', sinceMs: nowMs() - durationMs });
    if (step === 'start-fetchers')
      record({
        type: 'assigned',
        positions: Object.fromEntries(connector.ownedPartitions().map((at) => [keyOf(at), at.nextOffset])),
      });
  });
  connector.on('rebalance:failed', ({ error }) => {
    if (error.message.includes('still have another owner'))
      record({ type: 'claim refused', sinceMs: attemptMs });
  });
  connector.on('partitions:released', () => record({ type: 'released' }));
  connector.on('partitions:lost', () => record({ type: 'lost' }));
}

export function recordingLogger(record: Recorder): Logger {
  const log = (message: string, fields: object = {}): void => {
    const cause = 'error' in fields && fields.error instanceof Error ? `: ${fields.error.message}` : '';
    record({ type: 'log', text: message + cause });
    if (message === 'could not commit') record({ type: 'not committed' });
  };
  return { debug: () => undefined, info: log, warn: log, error: log };
}
