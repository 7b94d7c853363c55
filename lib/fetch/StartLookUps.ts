import { setImmediate as yieldToEventLoop } from 'node:timers/promises';

import type { Cluster } from '../cluster/Cluster';
import type { Context } from '../config/Context';
import type { Codecs } from '../kafka/compression/codecs';
import type { BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { BrokerLink } from './BrokerLink';
import type { AssignedPartition } from './FetcherPartitions';
import type { FetchPositions } from './FetchPositions';

interface StartLookUpSettings {
  readonly broker: BrokerEndpoint;
  readonly codecs: Codecs;
  readonly pool: Cluster['pool'];
  /** Called when partitions may have got their start offsets. */
  readonly onReset: () => void;
}

/**
 * Looks up the start offsets of partitions that are given to a fetcher while it has a fetch in flight.
 *
 * An idle fetch blocks the fetcher's connection for `fetch.wait.max.ms`. A look-up after that fetch would, with
 * `auto.offset.reset=largest`, skip the messages that were written in the meantime. So this class uses a second
 * connection. It tries only once, and leaves failures to the fetcher, which looks up all offsets that are still missing.
 */
export class StartLookUps {
  readonly #context: Context;
  readonly #positions: FetchPositions;
  readonly #settings: StartLookUpSettings;
  /** The partitions whose look-up has not begun yet. */
  readonly #waiting: AssignedPartition[] = [];

  constructor(context: Context, positions: FetchPositions, settings: StartLookUpSettings) {
    this.#context = context;
    this.#positions = positions;
    this.#settings = settings;
  }

  add(assigned: AssignedPartition): void {
    if (!needsStart(assigned)) return;
    this.#waiting.push(assigned);
    if (this.#waiting.length > 1) return;
    this.#lookUp().catch((error: unknown) => {
      this.#context.logger.debug('start offsets could not be looked up during a fetch', { error });
    });
  }

  async #lookUp(): Promise<void> {
    const { broker, codecs, pool, onReset } = this.#settings;
    // Let the other partitions of the same assignment arrive, so that all share their requests.
    await yieldToEventLoop();
    const added = this.#waiting.splice(0);
    const connection = await pool.take(broker, this.#context.signal);
    try {
      const link = new BrokerLink(this.#context, pool, connection, codecs);
      await this.#positions.establish(added.filter(needsStart), link);
      onReset();
    } finally {
      pool.release(connection);
    }
  }
}

function needsStart({ partition }: AssignedPartition): boolean {
  return partition.fetch.offset === null && partition.failure === null;
}
