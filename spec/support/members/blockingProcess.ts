/**
 * A group member that `NodeMember` can run as a child process. After each message, it blocks its event loop for the
 * time given in the option `workMs`. It runs until it is killed.
 */
import { ZookeeperConsumerConnector } from '../../../lib';
import { EVENT_NAMES } from '../../../lib/common/events';
import { blockEventLoop } from '../blockEventLoop';
import type { MemberProcessLine, MemberProcessOptions } from './memberProcess';
import { subscribe } from './subscription';

function print(line: MemberProcessLine): void {
  process.stdout.write(`${JSON.stringify(line)}\n`);
}

async function run({ config, workMs, ...subscription }: MemberProcessOptions): Promise<void> {
  const connector = new ZookeeperConsumerConnector(config);
  for (const event of EVENT_NAMES) connector.on(event, (payload) => print({ line: 'event', event, payload }));
  const streams = [...(await subscribe(connector, subscription)).values()].flat();
  print({ line: 'started', consumerId: connector.consumerId });
  await Promise.all(
    streams.map(async (stream) => {
      const { threadId } = stream;
      for await (const { topic, partition, offset } of stream) {
        print({
          line: 'message',
          threadId,
          topic,
          partition,
          offset,
          key: null,
          value: null,
          timeMs: Date.now(),
        });
        blockEventLoop(workMs);
      }
    }),
  );
}

process.stdin.on('end', () => process.exit(3)).resume();
void run(JSON.parse(process.argv[2] ?? '{}') as MemberProcessOptions);
