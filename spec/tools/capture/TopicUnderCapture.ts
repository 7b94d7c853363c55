import { isDeepStrictEqual } from 'node:util';

import type { RealCluster } from '../../support/cluster/RealCluster';
import type { Codec, JvmOutgoing, JvmProducer, JvmSent } from '../../support/jvm/JvmProducer';
import { Producer } from '../../support/produce/Producer';
import { waitFor } from '../../support/waitFor';
import type { Capture, CapturedMessage, CapturedTopic, FetchArguments, FetchVersion } from './captured';
import { fetchBytes } from './fetchBytes';
import { releaseOf } from './releases';
import { walkResponse, type WalkedResponse } from './walkResponse';

const ALL_BYTES = 65_536;

export interface ProduceOptions {
  /** The message format in which the broker stores the messages. The default is the newest format of its release. */
  readonly format?: 0 | 1 | 2;
  readonly fate?: 'aborted' | 'open';
  /** Whether messages get the broker's time instead of the producer's. */
  readonly isAppendTime?: boolean;
}

/**
 * A single-partition topic on a real broker. The class records the messages produced to the topic and the broker's
 * Fetch responses, so that both can be saved as a test fixture.
 */
export class TopicUnderCapture {
  readonly topic: string;
  readonly #cluster: RealCluster;
  readonly #scenario: string;
  readonly #codec: Codec;
  #messages: CapturedMessage[] = [];
  readonly #captures: Capture[] = [];

  private constructor(cluster: RealCluster, scenario: string, codec: Codec) {
    this.#cluster = cluster;
    this.#scenario = scenario;
    this.#codec = codec;
    this.topic = `${scenario}-${codec}`;
  }

  static async create(
    cluster: RealCluster,
    scenario: string,
    codec: Codec,
    config: Readonly<Record<string, string>> = {},
  ): Promise<TopicUnderCapture> {
    const made = new TopicUnderCapture(cluster, scenario, codec);
    await cluster.createTopic(made.topic, { config });
    return made;
  }

  get name(): string {
    return `${this.#cluster.kafka}-${this.topic}`;
  }

  get messages(): readonly CapturedMessage[] {
    return this.#messages;
  }

  /** Sends the messages as one batch, and records them with the offsets that the broker returned. */
  async produce(
    producer: JvmProducer,
    messages: readonly JvmOutgoing[],
    options: ProduceOptions = {},
  ): Promise<void> {
    this.#note(messages, await producer.send(this.topic, 0, messages), options);
  }

  /** Sends `messageSet`, which is already encoded in format 0. `messages` must list its content, for the fixture. */
  async produceRaw(messageSet: Buffer, messages: readonly JvmOutgoing[]): Promise<void> {
    await using producer = new Producer({ brokers: this.#cluster.brokers });
    const base = await producer.sendRaw(this.topic, 0, messageSet);
    const sent = messages.map((_, index) => ({ offset: base + index, timestamp: null }));
    this.#note(messages, sent, {});
  }

  #note(
    messages: readonly JvmOutgoing[],
    sent: readonly JvmSent[],
    { format = releaseOf(this.#cluster.kafka).format, fate, isAppendTime = false }: ProduceOptions,
  ): void {
    for (const [index, message] of messages.entries()) {
      const { offset = NaN, timestamp: stored = null } = sent[index] ?? {};
      const timestamp = isAppendTime ? stored : (message.timestamp ?? null);
      const headers = (message.headers ?? []).map((header) => ({
        key: header.key,
        value: textOf(header.value),
      }));
      this.#messages.push({
        offset,
        key: textOf(message.key),
        value: textOf(message.value),
        timestamp: format === 0 ? null : timestamp,
        timestampType: format === 0 ? null : isAppendTime ? 'append' : 'create',
        format,
        ...(format < 2 || headers.length === 0 ? {} : { headers }),
        ...(fate === undefined ? {} : { fate }),
      });
    }
  }

  /** Records that compaction has removed all but the last message of each key before offset `end`. */
  noteCompaction(end: number): void {
    const last = new Map(this.#messages.filter(({ offset }) => offset < end).map((m) => [m.key, m.offset]));
    this.#messages = this.#messages.map((message) =>
      message.offset < end && last.get(message.key) !== message.offset
        ? { ...message, fate: 'compacted' }
        : message,
    );
  }

  /**
   * Waits until the log end offset is `offset`. Call this after a commit or abort, because the broker responds before
   * it has written the transaction marker.
   */
  async endsAt(offset: number): Promise<void> {
    await using producer = new Producer({ brokers: this.#cluster.brokers });
    await waitFor(async () => (await producer.offset(this.topic, 0)) === offset, {
      timeoutMs: 20_000,
      description: `the end of ${this.name} at ${offset}`,
    });
  }

  /**
   * Captures a response for each Fetch version in `versions`. The default is the versions that releases.ts lists for
   * the broker's Kafka release.
   */
  async captureAll(
    args: Partial<FetchArguments> = {},
    versions: readonly FetchVersion[] = releaseOf(this.#cluster.kafka).fetchVersions,
  ): Promise<void> {
    for (const version of versions) await this.#capture(version, { ...WHOLE, ...args });
  }

  /**
   * Captures two truncated responses for each Fetch version: one ends inside the log's last message or batch, and the
   * other ends inside the first.
   */
  async captureCut(): Promise<void> {
    for (const version of releaseOf(this.#cluster.kafka).fetchVersions) {
      const { recordsBytes } = await this.#fetch(version, WHOLE);
      await this.#capture(version, { ...WHOLE, maxBytes: recordsBytes - 10 });
      await this.#capture(version, { ...WHOLE, maxBytes: 30 });
    }
  }

  toJson(): CapturedTopic {
    return {
      kafka: this.#cluster.kafka,
      scenario: this.#scenario,
      codec: this.#codec,
      topic: this.topic,
      messages: this.#messages,
      captures: this.#captures,
    };
  }

  /**
   * Fetches and records a response. If another Fetch version has already returned the same bytes, adds `version` to the
   * existing capture instead of recording the response twice.
   */
  async #capture(version: FetchVersion, args: FetchArguments): Promise<void> {
    const { errorCode, highWatermark, endsAt, isCut, body } = await this.#fetch(version, args);
    const found = { errorCode, highWatermark, endsAt, isCut, body: body.toString('base64') };
    const index = this.#captures.findIndex((other) =>
      isDeepStrictEqual({ fetchVersions: other.fetchVersions, ...args, ...found }, other),
    );
    const before = this.#captures[index];
    if (before === undefined) this.#captures.push({ fetchVersions: [version], ...args, ...found });
    else this.#captures[index] = { ...before, fetchVersions: [...before.fetchVersions, version] };
  }

  async #fetch(version: FetchVersion, args: FetchArguments): Promise<WalkedResponse & { body: Buffer }> {
    const [broker] = this.#cluster.brokers;
    if (broker === undefined) throw new Error('the cluster has no brokers');
    const body = await fetchBytes(broker, this.topic, version, args);
    return { body, ...walkResponse(body, version) };
  }
}

const WHOLE: FetchArguments = { offset: 0, maxBytes: ALL_BYTES };

function textOf(value: Buffer | string | null | undefined): string | null {
  return value === null || value === undefined ? null : value.toString();
}
