import {
  decoders,
  ZookeeperConsumerConnector,
  type ConnectorConfig,
  type ConsumerRebalanceListener,
  type KafkaStream,
} from '../../../lib';
import type { TestGroup } from '../group/TestGroup';
import { JOIN_LIMIT_MS, withDeadline } from '../waitFor';
import { LogTail } from './LogTail';

export interface DefaultMember {
  readonly connector: ZookeeperConsumerConnector;
  readonly stream: KafkaStream<string, string>;
  /** The warnings and errors that the connector has logged. */
  readonly logged: readonly string[];
}

interface Options {
  readonly properties?: Partial<ConnectorConfig>;
  readonly listener?: ConsumerRebalanceListener;
}

/**
 * Joins a ZooKeeper group with the connector's own defaults, which `LocalMember` changes. The member has one stream of
 * the group's first topic, and is shut down with the group.
 */
export async function joinWithDefaults(
  group: TestGroup,
  name: string,
  { properties, listener }: Options = {},
): Promise<DefaultMember> {
  const logged: string[] = [];
  const logger = new LogTail((_, text) => logged.push(text));
  const connector = new ZookeeperConsumerConnector(
    {
      'zookeeper.connect': group.zookeeperConnect,
      'group.id': group.name,
      'consumer.id': name,
      ...properties,
    },
    { logger },
  );
  group.defer(() => connector.shutdown());
  if (listener !== undefined) connector.setConsumerRebalanceListener(listener);
  const created = connector.createMessageStreams(
    { [group.topic]: 1 },
    { keyDecoder: decoders.utf8, valueDecoder: decoders.utf8 },
  );
  const streams = await withDeadline(created, JOIN_LIMIT_MS, `the join of ${name}`, () => logger.text);
  const stream = streams.get(group.topic)?.[0];
  if (stream === undefined) throw new Error(`There is no stream of ${group.topic}`);
  return { connector, stream, logged };
}

/** Starts a loop that hangs in its first message, and resolves when it has that message. Disposing ends the loop. */
export async function hangInFirstMessage({ stream }: DefaultMember): Promise<AsyncDisposable> {
  const loop = stream.messages();
  await loop.next();
  return {
    async [Symbol.asyncDispose]() {
      await loop.return?.();
    },
  };
}
