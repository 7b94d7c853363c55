import { assertTopicsExist } from '../../admin/assertTopicsExist';
import { errorCode } from '../../common/errorText';
import type { KafkaStream, Message } from '../../common/types';
import { ONLY_FOR_MEMBERS } from '../../config/configTable';
import type { ConnectorSettings } from '../../config/ConnectorConfig';
import { ZookeeperConsumerConnector } from '../../ZookeeperConsumerConnector';
import { EXIT, type Command, type Invocation } from '../Command';
import { messageFormatter } from '../messageFormatter';
import { required, usageError, type Values } from '../options';
import { startPosition, topicNames, wholeNumber, type Start } from '../optionValues';
import { fromStart, seekAtStart } from '../startPosition';

/**
 * The settings to override when `consume` runs without `--group`. All settings that require a group are unset, so that
 * the properties file of a group consumer can be used unchanged.
 */
const WITHOUT_GROUP = {
  ...Object.fromEntries(
    [...ONLY_FOR_MEMBERS, 'auto.commit.enable', 'enable.auto.commit'].map((name) => [name, undefined]),
  ),
  'group.membership': 'none',
};

export const consume: Command = {
  summary: 'print messages; with --group, join it and commit what was printed',
  options: [
    'group',
    'topic',
    'partition',
    'offset',
    'from-beginning',
    'format',
    'delimiter',
    'key-delimiter',
    'print-offset',
    'print-null',
    'max-messages',
    'exit-at-end',
    'offsets-storage',
  ],
  examples: [
    '--bootstrap-server kafka1:9092 --topic orders -p 0 -o -10 -e',
    '--zookeeper zk1:2181/kafka --group debug --topic orders',
    "--bootstrap-server kafka1:9092 --group debug --topic orders -c 10 -f '%p:%o %k %s\\n'",
  ],
  async run(invocation) {
    const { values, terminal, signal } = invocation;
    const topics = required('topic', values.topic).flatMap(topicNames);
    const { ids, start } = selectionOf(values);
    const print = printer(invocation, start === undefined ? () => true : fromStart(start));
    const settings = settingsOf(invocation);
    const connector = new ZookeeperConsumerConnector(settings, {
      logger: terminal.logger,
      signal,
    });
    const isMember = values.group !== undefined;
    connector.on('rebalance:finished', ({ changed, owned }) => {
      if (isMember && changed && owned.length === 0)
        terminal.note('Warning: this member owns no partitions at the moment.');
    });
    const failed = new AbortController();
    if (start !== undefined) {
      seekAtStart(connector, start, (error) => {
        failed.abort(error);
        void connector.shutdown();
      });
    }
    try {
      terminal.progress({ step: isMember ? 'joining the group' : 'connecting', done: 0, total: 0 });
      // With --exit-at-end, check that the topics exist, because a missing topic would look like an empty one.
      if (values['exit-at-end']) await assertTopicsExist(settings, { topics, partitions: ids }, signal);
      const partitions = topics.flatMap((topic) => ids.map((partition) => ({ topic, partition })));
      const streams = await connector.createMessageStreams(
        new Map(topics.map((topic) => [topic, 1])),
        ids.length > 0 ? { partitions } : {},
      );
      terminal.endProgress();
      await Promise.all([...streams.values()].flat().map(print));
    } catch (error) {
      // If a shutdown has left a loop unfinished, report what caused the shutdown.
      failed.signal.throwIfAborted();
      if (errorCode(error) === 'CONNECTOR_CLOSED') signal.throwIfAborted();
      // EPIPE is not a failure: the reader of our output has closed the pipe, as `head` does.
      if (errorCode(error) !== 'EPIPE') throw error;
    } finally {
      await connector.shutdown();
    }
    failed.signal.throwIfAborted();
    return EXIT.ok;
  },
};

/** Parses the partitions given with `-p`, and the start position given with `-o`. */
function selectionOf(values: Values): { readonly ids: number[]; readonly start: Start | undefined } {
  const { group, partition = [], offset } = values;
  if (group !== undefined && partition.length > 0)
    throw usageError('--partition does not work with --group, because the group assigns the partitions');
  if (group !== undefined && offset !== undefined)
    throw usageError('--offset does not work with --group; to move a group, use zkconsumer reset-offsets');
  if (offset !== undefined && values['from-beginning'])
    throw usageError('Give either --offset or --from-beginning');
  return {
    ids: partition.flatMap((list) => list.split(',')).map((id) => wholeNumber('partition', id, 0)),
    start: offset === undefined ? undefined : startPosition(offset),
  };
}

function settingsOf({ settings, values }: Invocation): ConnectorSettings {
  // The cast is safe, because the connector validates the settings.
  return {
    'group.membership': settings['zookeeper.connect'] === undefined ? 'coordinator' : 'zookeeper',
    ...settings,
    'group.id': values.group,
    ...(values.group === undefined && WITHOUT_GROUP),
    ...(values['from-beginning'] && { 'auto.offset.reset': 'smallest' }),
  } as ConnectorSettings;
}

/**
 * Returns a function that prints the messages of one stream. A message's offset can be committed only after the message
 * has been written to standard output.
 */
function printer(
  { values, terminal }: Invocation,
  isWanted: (message: Message) => boolean,
): (stream: KafkaStream) => Promise<void> {
  const format = messageFormatter(values, terminal.isInteractive);
  const limit = values['max-messages'];
  let left = limit === undefined ? Infinity : wholeNumber('max-messages', limit, 1);
  const enough = new AbortController();
  const options = {
    signal: enough.signal,
    ...(limit !== undefined && { maxMessages: 1 }),
    ...(values['exit-at-end'] && { until: 'end' as const }),
  };
  return async (stream) => {
    for await (const batch of stream.batches(options)) {
      if (left === 0) break; // Another stream has already reached --max-messages.
      const messages = batch.messages.filter(isWanted);
      left -= messages.length;
      await terminal.write(Buffer.concat(messages.flatMap(format)));
      if (left === 0) enough.abort();
    }
  };
}
