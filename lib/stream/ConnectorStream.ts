import type { MessageStream } from './MessageStream';

/** The connector's side of a stream, whatever its messages are decoded to. */
export type ConnectorStream = Pick<
  MessageStream<unknown, unknown>,
  | 'threadId'
  | 'topic'
  | 'queue'
  | 'pollCount'
  | 'isWaiting'
  | 'activity'
  | 'setLeftOut'
  | 'unreadMs'
  | 'stop'
  | 'inProgress'
  | 'drained'
  | 'interrupt'
  | 'assign'
  | 'start'
  | 'wake'
  | 'close'
>;
