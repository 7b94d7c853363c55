import { assertTopicsExist } from '../../admin/assertTopicsExist';
import type { KafkaStream } from '../../common/types';
import type { ConnectorSettings } from '../../config/ConnectorConfig';
import { ZookeeperConsumerConnector } from '../../ZookeeperConsumerConnector';
import { EXIT, type Command, type Invocation } from '../Command';
import { messageFormatter } from '../messageFormatter';
import { required } from '../options';
import { topicNames, wholeNumber } from '../optionValues';

export const consume: Command = {
  summary: 'join a group, print its messages, and commit what was printed',
  options: [
    'group',
    'topic',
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
    '--zookeeper zk1:2181/kafka --group debug --topic orders --from-beginning',
    "--bootstrap-server kafka1:9092 --group debug --topic orders -c 10 -f '%p:%o %k %s\\n'",
  ],
  async run(invocation) {
    const { values, terminal, signal } = invocation;
    const topics = required('topic', values.topic).flatMap(topicNames);
    const print = printer(invocation);
    const settings = settingsOf(invocation);
    const connector = new ZookeeperConsumerConnector(settings, {
      logger: terminal.logger,
      signal,
    });
    connector.on('rebalance:finished', ({ changed, owned }) => {
      if (changed && owned.length === 0)
        terminal.note('Warning: this member owns no partitions at the moment.');
    });
    try {
      terminal.progress({ step: 'joining the group', done: 0, total: 0 });
      // A missing topic would look like an empty one.
      if (values['exit-at-end']) await assertTopicsExist(settings, topics, signal);
      const streams = await connector.createMessageStreams(new Map(topics.map((topic) => [topic, 1])));
      terminal.endProgress();
      await Promise.all([...streams.values()].flat().map(print));
    } finally {
      await connector.shutdown();
    }
    return EXIT.ok;
  },
};

function settingsOf({ settings, values }: Invocation): ConnectorSettings {
  // The connector checks them.
  return {
    'group.membership': settings['zookeeper.connect'] === undefined ? 'coordinator' : 'zookeeper',
    ...settings,
    'group.id': required('group', values.group),
    ...(values['from-beginning'] && { 'auto.offset.reset': 'smallest' }),
  } as ConnectorSettings;
}

/** Returns the loop for each stream. Exactly the messages that were written count as processed. */
function printer({ values, terminal }: Invocation): (stream: KafkaStream) => Promise<void> {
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
    for await (const { messages } of stream.batches(options)) {
      if (left === 0) break; // another stream has printed the last one
      left -= messages.length;
      await terminal.write(Buffer.concat(messages.flatMap(format)));
      if (left === 0) enough.abort();
    }
  };
}
