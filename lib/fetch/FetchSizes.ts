import type { ResolvedConfig } from '../config/configTable';
import type { FetchResponse } from '../kafka/protocol/fetch';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';

/** Sizes do not grow beyond these, for one partition and for all that have messages in a response. */
const MAX_PARTITION_BYTES = 8 * 1024 * 1024;
const MAX_RESPONSE_BYTES = 16 * 1024 * 1024;
/** After a slower response, sizes shrink: no message is delivered before all of its response has arrived. */
const MAX_RESPONSE_MS = 500;

/**
 * Decides, for one response, how much its partitions request next. A partition gets no more than its fetch size per round
 * trip. So that size doubles while the partition is behind and its stream waits for the network, and halves otherwise.
 */
export class FetchSizes {
  readonly #minBytes: number;
  readonly #maxBytes: number;
  /** The partitions whose streams had read everything when the response arrived. */
  readonly #waiting: ReadonlySet<PartitionTopicInfo>;

  /** @param infos - the partitions with messages in the response, before any of them is queued */
  constructor(
    config: ResolvedConfig,
    infos: readonly PartitionTopicInfo[],
    { throttleMs, tookMs }: Pick<FetchResponse, 'throttleMs'> & { readonly tookMs: number },
  ) {
    const responseBytes = Math.min(MAX_RESPONSE_BYTES, config['fetch.max.bytes']);
    const isLimited = config.given.has('fetch.message.max.bytes') || throttleMs > 0;
    this.#minBytes = config['fetch.message.max.bytes'];
    this.#maxBytes = isLimited ? 0 : Math.min(MAX_PARTITION_BYTES, Math.floor(responseBytes / infos.length));
    // Less than twice the size is not worth larger buffers.
    const mayGrow = this.#maxBytes >= 2 * this.#minBytes && tookMs <= MAX_RESPONSE_MS;
    this.#waiting = new Set(
      mayGrow ? infos.filter(({ queue, memory }) => queue.isDry && memory.isEmpty) : [],
    );
  }

  /** The size of the partition's next fetch, which starts at this offset. */
  nextFor(info: PartitionTopicInfo, offset: number): number {
    const { readableEnd, sizeBytes } = info.fetch;
    if (offset >= readableEnd) return this.#minBytes;
    const wantedBytes = this.#waiting.has(info) ? sizeBytes * 2 : sizeBytes >> 1;
    return Math.max(this.#minBytes, Math.min(this.#maxBytes, wantedBytes));
  }
}
