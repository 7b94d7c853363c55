import { Registry } from 'prom-client';

import { registerMetrics, ZookeeperConsumerConnector, type ConnectorSettings } from '../../lib';
import { Events } from '../../lib/events';
import { Monitor } from '../../lib/monitoring/Monitor';
import { BlockingQueue } from '../../lib/stream/BlockingQueue';

const SCRAPE_MS = 1_000;

export interface MeteredReader extends AsyncDisposable {
  /** Reads the topic once, and resolves with the CPU time per message in nanoseconds. */
  read(loop: 'for await' | 'batches'): Promise<number>;
}

/** Without metrics, this removes their code from the package. So each reader needs its own copy of all modules. */
export async function meteredReader(
  settings: ConnectorSettings,
  topic: string,
  messages: number,
  hasMetrics: boolean,
): Promise<MeteredReader> {
  if (!hasMetrics) {
    BlockingQueue.prototype.count = () => undefined;
    Events.prototype.measured = () => undefined;
    Monitor.prototype.start = () => undefined;
  }
  const connector = new ZookeeperConsumerConnector(settings);
  const registry = new Registry();
  if (hasMetrics) registerMetrics(connector, registry);
  const stream = (await connector.createMessageStreams({ [topic]: 1 })).get(topic)?.[0];
  if (stream === undefined) throw new Error('there is no stream');
  const at = { topic, partition: 0 };
  connector.pause([at]);
  let unscrapedMs = 0;

  const count = {
    async 'for await'(): Promise<number> {
      let read = 0;
      for await (const { value } of stream.messages({ until: 'end' })) if (value !== null) read += 1;
      return read;
    },
    async batches(): Promise<number> {
      let read = 0;
      for await (const batch of stream.batches({ until: 'end' })) read += batch.messages.length;
      return read;
    },
  };

  return {
    async read(loop) {
      await connector.seek({ ...at, nextOffset: 0 });
      const [before, startedMs] = [process.cpuUsage(), performance.now()];
      connector.resume([at]);
      if ((await count[loop]()) !== messages) throw new Error('messages are missing');
      connector.pause([at]);
      for (unscrapedMs += performance.now() - startedMs; unscrapedMs >= SCRAPE_MS; unscrapedMs -= SCRAPE_MS)
        await registry.metrics();
      const { user, system } = process.cpuUsage(before);
      return ((user + system) * 1000) / messages;
    },
    [Symbol.asyncDispose]: () => connector.shutdown(),
  };
}
