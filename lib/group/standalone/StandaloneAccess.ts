import { assertServed } from '../../cluster/assertServed';
import type { Cluster } from '../../cluster/Cluster';
import type { SessionState } from '../../common/lease';
import type { Context } from '../../config/Context';
import { KafkaOffsetStore } from '../../offsets/KafkaOffsetStore';
import type { OffsetStore } from '../../offsets/OffsetStore';

/** Gives a connector without a group (`group.membership=none`) access to its cluster and its offset store. */
export interface StandaloneAccess {
  readonly sessionState: SessionState | null;
  readonly lastHeartbeatMs: number | null;
  /** How long `createMessageStreams` tries to connect. */
  readonly connectLimitMs: number;
  /** The offset store for `group.id`. It connects on first use. */
  readonly offsets: OffsetStore;
  /** Connects to the servers, unless it is already connected. */
  connect(): Promise<void>;
  topicRecreated?(topic: string): void;
  /** Closes the connections. Never rejects. */
  close(): Promise<void>;
}

/** Accesses the cluster through `bootstrap.servers` only, so there is no ZooKeeper session that could be lost. */
export class BrokerAccess implements StandaloneAccess {
  sessionState: 'connected' | null = null;
  readonly lastHeartbeatMs = null;
  readonly connectLimitMs: number;
  readonly offsets: OffsetStore;
  readonly #context: Context;
  readonly #cluster: Cluster;

  constructor(context: Context, cluster: Cluster) {
    const { config } = context;
    this.#context = context;
    this.#cluster = cluster;
    this.connectLimitMs = config['socket.timeout.ms'];
    // This connector does not join the group, so it commits without a generation id. The coordinator refuses such
    // commits while the group has members.
    this.offsets = new KafkaOffsetStore(context, { group: config['group.id'], cluster, isValid: () => true });
  }

  async connect(): Promise<void> {
    if (this.sessionState === null) await assertServed(this.#cluster, this.#context);
    this.sessionState = 'connected';
  }

  close(): Promise<void> {
    this.offsets.close();
    return Promise.resolve();
  }
}
