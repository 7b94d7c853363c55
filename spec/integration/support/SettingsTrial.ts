import { Readable } from 'node:stream';

import { decoders, ZookeeperConsumerConnector, type ConnectorSettings } from '../../../lib';
import { silentLogger } from '../../../lib/common/logger';
import { addressOf } from '../../support/group/everyKind';
import type { Cluster } from '../../support/group/TestGroup';
import { Producer } from '../../support/produce/Producer';
import { waitFor } from '../../support/waitFor';
import { zkconsumer } from '../../support/zkconsumer';

export type Settings = Readonly<Record<string, unknown>>;

export interface Run {
  readonly connector: ZookeeperConsumerConnector;
  readonly values: readonly string[];
  /** Warnings and errors. */
  readonly log: readonly string[];
}

let made = 0;

/** A group and a topic of the same name. Unlike in a `TestGroup`, the members have the connector's own defaults. */
export class SettingsTrial implements AsyncDisposable {
  readonly name = `trial-${++made}`;
  readonly #cluster: Cluster;
  readonly #producer: Producer;
  readonly #partitions: number;
  readonly #runs: Run[] = [];
  #markers = 0;

  private constructor(cluster: Cluster, partitions: number) {
    this.#cluster = cluster;
    this.#producer = new Producer({ brokers: cluster.brokers, magic: 2 });
    this.#partitions = partitions;
  }

  static async on(cluster: Cluster, partitions = 1): Promise<SettingsTrial> {
    const trial = new SettingsTrial(cluster, partitions);
    await cluster.createTopic(trial.name, { partitions });
    return trial;
  }

  /** Writes the value to each partition. */
  async produce(value: string): Promise<void> {
    for (let partition = 0; partition < this.#partitions; partition += 1)
      await this.#producer.send(this.name, partition, [{ value, timestamp: Date.now() }]);
  }

  /** Resolves when the member knows its start positions. It has both addresses, unless the settings remove one. */
  async start(settings: Settings): Promise<Run> {
    const [values, log]: [string[], string[]] = [[], []];
    const note = (text: string, fields: object = {}): void =>
      void log.push('error' in fields ? `${text}: ${String(fields.error)}` : text);
    const connector = new ZookeeperConsumerConnector(
      {
        'group.id': this.name,
        'zookeeper.connect': this.#cluster.zookeeperConnect,
        ...addressOf(this.#cluster),
        ...settings,
      } as ConnectorSettings,
      { logger: { ...silentLogger, warn: note, error: note } },
    );
    const run = { connector, values, log };
    this.#runs.push(run);
    const streams = await connector.createMessageStreams({ [this.name]: 1 }, { valueDecoder: decoders.utf8 });
    for (const stream of streams.get(this.name) ?? [])
      stream
        .forEach(({ value }) => void values.push(value ?? ''))
        .catch((error: unknown) => note(String(error)));
    await this.until('start positions', () => connector.ownedPartitions().every((at) => at.nextOffset >= 0));
    return run;
  }

  /** Lets the members read to the end of the topic, and stops them. Resolves with what they have read and logged. */
  async finish(...runs: readonly Run[]): Promise<Omit<Run, 'connector'>> {
    const marker = `#${++this.#markers}`;
    const read = (): string[] => runs.flatMap(({ values }) => values);
    await this.produce(marker);
    await this.until('the end', () => read().filter((value) => value === marker).length >= this.#partitions);
    for (const { connector } of runs) await connector.shutdown();
    return { values: read().filter((value) => !value.startsWith('#')), log: runs.flatMap(({ log }) => log) };
  }

  async read(settings: Settings): Promise<Omit<Run, 'connector'>> {
    return this.finish(await this.start(settings));
  }

  /** Leaves a stopped group that has read the message "old", but not "backlog". */
  async leaveBacklog(settings: Settings): Promise<void> {
    const run = await this.start(settings);
    await this.produce('old');
    expect(await this.finish(run)).toEqual({ values: ['old'], log: [] });
    await this.produce('backlog');
  }

  /** Runs a command for the group, which must succeed. */
  async command(
    line: string,
    zookeeper = this.#cluster.zookeeperConnect,
    input = '',
  ): ReturnType<typeof zkconsumer> {
    const brokers = addressOf(this.#cluster)['bootstrap.servers'];
    const result = await zkconsumer(`${line} --group ${this.name} --zookeeper ${zookeeper} -b ${brokers}`, {
      stdin: Readable.from([Buffer.from(input)]),
    });
    expect(result).toEqual({ ...result, code: 0 });
    return result;
  }

  /** Runs the commands of the manual's section "A stopped group", if a warning points to it. */
  async follow(warning: string): Promise<void> {
    if (!warning.includes('"A stopped group"')) return;
    const { stdout } = await this.command('export-offsets --offsets-storage zookeeper');
    await this.command('import-offsets --offsets-storage kafka --from-file - --execute', undefined, stdout);
  }

  untilLogged({ log }: Run, pattern: RegExp): Promise<string> {
    return this.until(String(pattern), () => log.find((line) => pattern.test(line)));
  }

  until<T>(description: string, condition: () => T): ReturnType<typeof waitFor<T>> {
    const details = (): string => JSON.stringify(this.#runs.map(({ values, log }) => ({ values, log })));
    return waitFor(condition, { timeoutMs: 60_000, description, details });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#producer.close();
    await Promise.all(this.#runs.map(({ connector }) => connector.shutdown()));
  }
}
