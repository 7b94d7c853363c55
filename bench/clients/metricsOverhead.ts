/**
 * Measures the CPU overhead of metrics. One connector reads a topic repeatedly, with metrics collection switched on and
 * off at run time, and the CPU times are printed. Comparing a build with metrics to a build without would not work: V8
 * would optimize the two so differently that the overhead would be lost in the noise.
 */
import { Registry } from 'prom-client';

// `addSwitches` below patches several of these classes, so import them from their own modules. The package's bundled
// entry point contains separate copies, which would stay unpatched.
import type { KafkaStream } from '../../lib';
import { Events } from '../../lib/common/events';
import { HealthCheck } from '../../lib/monitoring/HealthCheck';
import { Metrics } from '../../lib/monitoring/Metrics';
import { registerMetrics } from '../../lib/registerMetrics';
import { BlockingQueue } from '../../lib/stream/BlockingQueue';
import { ZookeeperConsumerConnector } from '../../lib/ZookeeperConsumerConnector';

export interface OverheadJob {
  readonly zookeeperConnect: string;
  readonly topic: string;
  readonly messages: number;
  readonly rounds: number;
  readonly scrapeMs: number;
  readonly loop: keyof typeof LOOPS;
}

/** CPU time per message in one round, in nanoseconds. */
export type OverheadRound = Record<'on' | 'off', number>;

const WARM_UPS = 30;

const LOOPS = {
  async 'for await'(stream: KafkaStream): Promise<number> {
    let read = 0;
    for await (const { value } of stream.messages({ until: 'end' })) if (value !== null) read += 1;
    return read;
  },
  async batches(stream: KafkaStream): Promise<number> {
    let read = 0;
    for await (const batch of stream.batches({ until: 'end' })) read += batch.messages.length;
    return read;
  },
};

let isOn = true;

function addSwitches(): void {
  // `count` is on the hot path, so it gets a dedicated wrapper that V8 can inline, instead of the generic one below.
  const count = Reflect.get(BlockingQueue.prototype, 'count');
  BlockingQueue.prototype.count = function (...args) {
    if (isOn) count.apply(this, args);
  };
  const others: [object, string][] = [
    [Events.prototype, 'measured'],
    [Metrics.prototype, 'sample'],
    [HealthCheck.prototype, 'sample'],
  ];
  for (const [prototype, name] of others) {
    const original = Reflect.get(prototype, name) as (...args: unknown[]) => void;
    Reflect.set(prototype, name, function (this: object, ...args: unknown[]) {
      if (isOn) original.apply(this, args);
    });
  }
}

async function main({
  zookeeperConnect,
  topic,
  messages,
  rounds,
  scrapeMs,
  loop,
}: OverheadJob): Promise<void> {
  addSwitches();
  const settings = { 'zookeeper.connect': zookeeperConnect, 'group.id': 'overhead', 'fetch.wait.max.ms': 5 };
  await using connector = new ZookeeperConsumerConnector(settings);
  const registry = new Registry();
  registerMetrics(connector, registry);
  const stream = (await connector.createMessageStreams({ [topic]: 1 })).get(topic)?.[0];
  if (stream === undefined) throw new Error('there is no stream');
  const results: OverheadRound[] = [];
  let unscrapedMs = 0;
  for (let round = -WARM_UPS; round < rounds; round += 1) {
    const ns = { on: 0, off: 0 };
    // Randomize whether metrics are on or off first. With a fixed order, garbage collection could hit the same side in
    // every round and bias the result.
    for (const side of Math.random() < 0.5 ? (['on', 'off'] as const) : (['off', 'on'] as const)) {
      isOn = side === 'on';
      const [before, startedMs] = [process.cpuUsage(), performance.now()];
      await connector.seek({ topic, partition: 0, nextOffset: 0 });
      if ((await LOOPS[loop](stream)) !== messages) throw new Error('messages are missing');
      if (isOn) unscrapedMs += performance.now() - startedMs;
      for (; unscrapedMs >= scrapeMs; unscrapedMs -= scrapeMs) await registry.metrics();
      const { user, system } = process.cpuUsage(before);
      ns[side] = ((user + system) * 1000) / messages;
    }
    if (round >= 0) results.push(ns);
  }
  isOn = true;
  if (connector.metrics()['records-consumed-total'] !== (WARM_UPS + rounds) * messages)
    throw new Error('the switch has no effect');
  console.log(JSON.stringify(results));
}

void main(JSON.parse(process.argv[2] ?? '') as OverheadJob);
