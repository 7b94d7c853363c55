import { performance } from 'node:perf_hooks';

import type { Events } from './events';
import type { Logger } from './logger';

/**
 * The minimum interval between two log entries about failed fetches from the same broker. This limit does not hide a
 * lasting problem: if a partition stays unreadable, `StalledPartitions` logs a separate warning.
 */
const FETCH_FAILURE_LOG_MS = 10_000;

/** The warning to log when the session is lost, for each value of `group.membership`. */
const AFTER_LOSS = {
  zookeeper: 'messages stop until there is a new ZooKeeper session',
  coordinator: 'messages stop until this member has rejoined its group',
  none: 'messages continue, but look-ups and commits fail until there is a new ZooKeeper session',
};

/**
 * Logs the connector's events that matter to an operator. The remaining events are visible only to event listeners.
 *
 * @param membership - returns the kind of group membership that the connector currently uses
 */
export function logEvents(events: Events, logger: Logger, membership: () => keyof typeof AFTER_LOSS): void {
  const server = (): string => (membership() === 'coordinator' ? 'the group coordinator' : 'ZooKeeper');
  /** For each broker, the time at which a failed fetch was last logged. */
  const writtenMs = new Map<string | null, number>();
  events.on('rebalance:finished', ({ changed, added, removed, kept, ...fields }) => {
    const message = changed ? 'rebalance finished' : 'rebalance finished, nothing changed';
    // If a rebalance was only the periodic check of the assignment and has changed nothing, log it at the level
    // `debug`.
    const level = changed || fields.trigger !== 'interval' ? 'info' : 'debug';
    logger[level](message, { ...fields, added: added.length, removed: removed.length, kept: kept.length });
  });
  // Log a lost connection as `info`, not as a warning, because it is often harmless. The connector keeps delivering
  // messages until the session may have expired, and a restarting server is often back before then.
  events.on('session:suspended', (fields) => logger.info(`no connection to ${server()}`, fields));
  events.on('session:lost', ({ error }) => {
    logger.warn(AFTER_LOSS[membership()], { error });
  });
  events.on('partitions:lost', (fields) => logger.info('partitions lost', fields));
  events.on('partition:failed', (fields) => logger.error('a partition has stopped', fields));
  events.on('offset:reset', (fields) => {
    const { topic, partition, from, to, why } = fields;
    const move = `offset ${from} is not in the log of ${topic}/${partition}, so reading continues at offset ${to}`;
    if (why === 'none') logger.info('no offset was stored: the position has been looked up', fields);
    else logger.warn(move, fields);
  });
  events.on('partition:truncated', (fields) => {
    const { topic, partition, from, to } = fields;
    logger.warn(
      `the log of ${topic}/${partition} was truncated: the messages from offset ${to} up to ${from} are no longer in it, and ` +
        `reading continues at ${to}. Check unclean.leader.election.enable and the disks of the brokers`,
      fields,
    );
  });
  events.on('topic:recreated', ({ topic }) => {
    logger.warn(
      `topic "${topic}" was deleted and created again: it is read from its first message, unless auto.offset.reset is none`,
    );
  });
  events.on('cluster:replaced', ({ from, to }) => {
    const next = membership() === 'none' ? 'starts again' : 'joins its group';
    logger.error(
      `cluster ${from} was replaced by cluster ${to}: this member forgets its positions, and ${next} there. ` +
        'If that is not intended, check where the addresses of the servers lead',
    );
  });
  events.on('migration:changed', ({ phase, calledOff }) => {
    if (calledOff === null) logger.info(`the migration is in the phase "${phase}"`);
    else logger.warn(`the last step of the migration was called off: ${calledOff}`, { phase });
  });
  events.on('fetch:failed', (fields) => {
    const nowMs = performance.now();
    if (nowMs - (writtenMs.get(fields.broker) ?? Number.NEGATIVE_INFINITY) < FETCH_FAILURE_LOG_MS) return;
    writtenMs.set(fields.broker, nowMs);
    logger.info('fetching from a broker failed', fields);
  });
}
