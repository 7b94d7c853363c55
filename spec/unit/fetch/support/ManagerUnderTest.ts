import type { Cluster } from '../../../../lib/cluster/Cluster';
import { silentLogger } from '../../../../lib/common/logger';
import type { ConnectorConfig } from '../../../../lib/config/ConnectorConfig';
import { ConsumerFetcherManager } from '../../../../lib/fetch/ConsumerFetcherManager';
import { builtInCodecs } from '../../../../lib/kafka/compression/codecs';
import type { BlockingQueue } from '../../../../lib/stream/BlockingQueue';
import type { PartitionTopicInfo } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { waitFor } from '../../../support/waitFor';
import { infoOf, queueOf } from '../../stream/support/parts';
import { configOf, contextOf, recordedEvents, takeAll, type RecordedEvent } from './parts';

/** The fetchers of one claim, of partitions of the topic `t12`. */
export class ManagerUnderTest implements AsyncDisposable {
  readonly manager: ConsumerFetcherManager;
  readonly recorded: RecordedEvent[];
  readonly queue: BlockingQueue = queueOf({ wakeFetchers: (changed) => this.manager.wake(changed) });
  readonly got: string[] = [];
  readonly warnings: string[] = [];
  readonly #cluster: Cluster;

  constructor(cluster: Cluster, settings: Partial<ConnectorConfig> = {}) {
    const { events, recorded } = recordedEvents();
    this.recorded = recorded;
    this.#cluster = cluster;
    const config = configOf({ 'refresh.leader.backoff.ms': 20, ...settings });
    const logger = { ...silentLogger, warn: (message: string) => void this.warnings.push(message) };
    this.manager = new ConsumerFetcherManager(contextOf({ config, events, logger }), {
      cluster,
      codecs: builtInCodecs,
      budget: this.queue.budget,
      onReset: () => undefined,
    });
  }

  start(count: number): PartitionTopicInfo[] {
    const infos = Array.from({ length: count }, (_, partition) =>
      infoOf(this.queue, { topic: 't12', partition }),
    );
    this.manager.start(infos);
    return infos;
  }

  async until(description: string, condition: () => boolean): Promise<void> {
    const look = (): boolean => {
      this.got.push(...takeAll(this.queue));
      return condition();
    };
    await waitFor(look, { intervalMs: 2, description });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.manager.stop();
    this.#cluster.close();
  }
}
