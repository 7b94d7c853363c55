import { ConnectorError } from '../../../../lib/common/errors';
import type { TopicPartition } from '../../../../lib/common/types';
import { findMessages } from '../../../../lib/fetch/findMessages';
import { askedTogether, type OffsetSource } from '../../../../lib/fetch/offsetSource';
import { builtInCodecs } from '../../../../lib/kafka/compression/codecs';
import type { FetchArguments, FetchResponse } from '../../../../lib/kafka/protocol/fetch';
import type { OffsetQuery } from '../../../../lib/kafka/protocol/listOffsets';
import { flipped } from '../../../support/flipped';
import { encodeBatch } from '../../../support/records/encodeBatch';

/** A number is the timestamp of a message. */
type Content = number | 'marker' | 'damaged';
export type Segment = readonly Content[] | { readonly emptiedAtMs: number };

interface Entry {
  readonly offset: number;
  readonly timestampMs: number;
  readonly content: Content;
  readonly segment: Segment;
}

interface Options {
  readonly version: number;
  readonly start?: number;
  /** May change the segments, or fail the request. */
  readonly before?: (request: number) => ConnectorError | undefined;
}

const EMPTIED_OFFSETS = 10;
const NOT_FOUND = new ConnectorError('BROKER_UNREACHABLE', 'no offset', { broker: 'b:1', brokerCode: 0 });

/** A leader that searches only one segment, as Kafka does. All partitions have this log, and a fetch brings one entry. */
export class SegmentedLog {
  readonly requests: (OffsetQuery['time'] | 'fetch')[] = [];
  readonly source: OffsetSource<TopicPartition> = {
    version: () => this.#options.version,
    list: askedTogether((questions) => {
      const error = this.#record([...questions.values()][0]?.query ?? 'largest');
      for (const { query, resolve } of questions.values()) {
        const found = this.#list(query);
        resolve(error ?? (found === undefined ? NOT_FOUND : { timestampMs: -1, leaderEpoch: 0, ...found }));
      }
      return Promise.resolve();
    }),
    find: askedTogether((questions) =>
      findMessages(questions.values(), {
        broker: { id: 1, host: 'b', port: 1 },
        codecs: builtInCodecs,
        fetch: (args) => Promise.resolve(this.#record('fetch') ?? this.#fetch(args)),
      }),
    ),
  };
  readonly #segments: readonly Segment[];
  readonly #options: Options;

  constructor(segments: readonly Segment[], options: Options) {
    this.#segments = segments;
    this.#options = options;
  }

  #record(request: OffsetQuery['time'] | 'fetch'): ConnectorError | undefined {
    this.requests.push(request);
    return this.#options.before?.(this.requests.length - 1);
  }

  #layOut(): { entries: Entry[]; end: number } {
    const entries: Entry[] = [];
    let end = 0;
    for (const segment of this.#segments) {
      if ('emptiedAtMs' in segment) end += EMPTIED_OFFSETS;
      else
        for (const content of segment)
          entries.push({
            offset: end++,
            timestampMs: typeof content === 'number' ? content : 0,
            content,
            segment,
          });
    }
    return { entries, end };
  }

  #list(time: OffsetQuery['time']): { offset: number } | undefined {
    const { entries, end } = this.#layOut();
    const { start = 0 } = this.#options;
    if (time === 'newest') return entries.sort((a, b) => b.timestampMs - a.timestampMs)[0];
    if (typeof time !== 'number') return { offset: time === 'largest' ? end : start };
    const matches = entries.filter(({ timestampMs }) => timestampMs >= time);
    const searched = this.#segments.find((one) =>
      'emptiedAtMs' in one ? one.emptiedAtMs >= time : one === matches[0]?.segment,
    );
    return matches.find(({ segment, offset }) => segment === searched && offset >= start);
  }

  #fetch(args: FetchArguments): FetchResponse {
    const { entries, end } = this.#layOut();
    const partitions = args.partitions.map(({ topic, partition, offset }) => {
      const entry = entries.find((one) => one.offset >= offset);
      return {
        topic,
        partition,
        errorCode: 0,
        highWatermark: end,
        lastStableOffset: end,
        abortedTransactions: [],
        preferredReplica: -1,
        records: entry === undefined ? Buffer.alloc(0) : batchOf(entry),
      };
    });
    return { errorCode: 0, throttleMs: 0, sessionId: 0, isCut: false, partitions };
  }
}

function batchOf({ offset, timestampMs, content }: Entry): Buffer {
  const records = [{ offsetDelta: 0, value: Buffer.from('value') }];
  const batch = encodeBatch({
    baseOffset: offset,
    baseTimestamp: timestampMs,
    isControl: content === 'marker',
    records,
  });
  return content === 'damaged' ? flipped(batch, 'value') : batch;
}
