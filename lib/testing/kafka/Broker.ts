import type { EmbeddedNetwork } from '../network/EmbeddedNetwork';
import { HOST, Listener } from '../network/Listener';
import type { LocalSession } from '../zookeeper/LocalSession';
import { BrokerConversation, type RespondingBroker } from './BrokerConversation';
import { BrokerProperties } from './cluster/BrokerProperties';
import { BrokerView } from './cluster/BrokerView';
import { FetchSessions } from './cluster/FetchSessions';
import type { LiveBroker } from './cluster/KafkaState';
import {
  advertisedAddress,
  makePersistentNodes,
  reserveProducerIds,
  writeRegistration,
} from './controller/brokerNodes';

/** The largest request that a broker accepts. This is Kafka's default for socket.request.max.bytes. */
const MAX_FRAME_BYTES = 100 * 1024 * 1024;

/** What a broker needs from the cluster. */
export interface BrokerContext extends Omit<RespondingBroker, 'id' | 'fetchSessions'> {
  readonly network: EmbeddedNetwork;
  readonly openSession: () => LocalSession;
  /** Returns the server.properties settings of a broker. It is called each time the broker starts. */
  readonly propertiesOf: (broker: LiveBroker) => Promise<Readonly<Record<string, string>>>;
  /** Called when the /controller znode is deleted, so that the cluster can elect a new controller if it needs one. */
  readonly controllerMayBeGone: () => void;
  /**
   * Makes the controller process all pending znode changes synchronously. For example, a broker calls this after its
   * ZooKeeper session has expired, so that the controller notices that the broker's registration is gone.
   */
  readonly settle: () => void;
}

/** A single broker. It listens on a port for clients, and registers itself through its own ZooKeeper session. */
export class Broker {
  readonly id: number;
  readonly #context: BrokerContext;
  readonly #view: BrokerView;
  readonly #fetchSessions: FetchSessions;
  #listener: Listener;
  #properties: BrokerProperties;
  /** The broker's ZooKeeper session, or null while the broker is stopped or isolated. */
  #session: LocalSession | null = null;
  /** Functions that remove the broker's listeners from its ZooKeeper session. */
  #unsubscribe: (() => void)[] = [];
  /** Resolves when the pending start has succeeded or failed. Null if the broker is not starting. */
  #starting: Promise<void> | null = null;
  /** Cancels the pending start, which then rejects. */
  #cancelStart: () => void = () => undefined;

  constructor(id: number, context: BrokerContext) {
    this.id = id;
    this.#context = context;
    this.#view = new BrokerView(context.cluster);
    this.#fetchSessions = new FetchSessions(id, () =>
      Number(this.#properties.get('max.incremental.fetch.session.cache.slots')),
    );
    this.#listener = this.#makeListener(0);
    this.#properties = new BrokerProperties(context.cluster.generation);
  }

  /** The address on which the broker listens. The port is 0 before the first start, and is kept after a stop. */
  get address(): LiveBroker {
    return { id: this.id, host: HOST, port: this.#listener.port };
  }

  get properties(): BrokerProperties {
    return this.#properties;
  }

  /** The broker's ZooKeeper session, or null while the broker is stopped or isolated. */
  get session(): LocalSession | null {
    return this.#session;
  }

  /**
   * Starts listening for clients, without registering in ZooKeeper yet. If the start fails, the broker keeps its
   * previous port and properties.
   * @throws RangeError for invalid properties, Error if the broker is already running or starting, or is stopped during
   *   the start
   */
  listen(): Promise<void> {
    return this.#begin(this.#listener, () => undefined);
  }

  /**
   * Starts listening for clients and registers in ZooKeeper. If the start fails, the broker keeps its previous port and
   * properties.
   * @param port - defaults to the previous port, or to any free port on the first start
   * @throws the same errors as `listen`
   */
  start(port = this.#listener.port): Promise<void> {
    const listener = port === this.#listener.port ? this.#listener : this.#makeListener(port);
    return this.#begin(listener, () => this.register());
  }

  /**
   * Opens a ZooKeeper session and registers the broker.
   * @throws Error if the broker is no longer listening
   */
  register(): void {
    if (!this.#listener.isListening) throw this.#stoppedMeanwhile();
    const { cluster, openSession } = this.#context;
    const session = openSession();
    this.#session = session;
    makePersistentNodes(session, cluster.generation);
    reserveProducerIds(session, cluster.generation, this.id);
    this.#writeRegistration(session);
    this.#unsubscribe = [
      session.onChange(({ type, path }) => {
        if (type === 'deleted' && path === '/controller') this.#context.controllerMayBeGone();
      }),
      session.onExpired(() => this.#registerAgain()),
    ];
  }

  /**
   * Closes the broker's ZooKeeper session, but keeps serving clients from a snapshot of the current metadata and logs.
   * @throws Error if the broker is not running
   */
  isolate(): void {
    this.#requireRunning();
    this.#view.freeze();
    this.#closeSession();
  }

  /**
   * Makes the broker forget all topics, and also the list of brokers unless `keepBrokers` is true.
   * @throws Error if the broker is not running
   */
  clearMetadata(keepBrokers: boolean): void {
    this.#requireRunning();
    this.#view.clear(keepBrokers);
  }

  /** Undoes `isolate` and `clearMetadata`. */
  restore(): void {
    if (this.#isRunning && this.#session === null) this.register();
    this.#view.catchUp();
  }

  /**
   * Resets all client connections, closes the ZooKeeper session and cancels a pending start. Does nothing if the broker
   * is already stopped.
   */
  async stop(): Promise<void> {
    this.#cancelStart();
    if (this.#starting !== null) await this.#starting;
    await this.#end();
  }

  /** Stops the broker and frees its port. */
  async close(): Promise<void> {
    await this.stop();
    await this.#listener.close();
  }

  get #isRunning(): boolean {
    return this.#listener.isListening && this.#starting === null;
  }

  #requireRunning(): void {
    if (!this.#isRunning) throw new Error(`Broker ${this.id} is not running`);
  }

  async #begin(listener: Listener, onListening: () => void): Promise<void> {
    if (this.#starting !== null) throw new Error(`Broker ${this.id} is already starting`);
    if (this.#listener.isListening) throw new Error(`Broker ${this.id} is already running`);
    const start = this.#tryToStart(listener, onListening);
    this.#starting = start.catch(() => undefined);
    try {
      await start;
    } finally {
      this.#starting = null;
    }
  }

  async #tryToStart(listener: Listener, onListening: () => void): Promise<void> {
    const before = { listener: this.#listener, properties: this.#properties };
    const cancelled = new Promise<never>((_, reject) => {
      this.#cancelStart = () => reject(this.#stoppedMeanwhile());
    });
    // Prevent an unhandled rejection. The `cancelled` promise can reject at any time, but it is awaited only while the
    // broker's properties are being read.
    cancelled.catch(() => undefined);
    this.#listener = listener;
    try {
      await listener.start();
      this.#properties = await Promise.race([cancelled, this.#readProperties()]);
      onListening();
    } catch (error) {
      await this.#end();
      this.#listener = before.listener;
      this.#properties = before.properties;
      if (listener !== before.listener) await listener.close();
      throw error;
    }
    if (listener !== before.listener) await before.listener.close();
  }

  async #end(): Promise<void> {
    const stopped = this.#listener.stop();
    this.#closeSession();
    this.#view.catchUp();
    await stopped;
    this.#fetchSessions.closeAll();
  }

  #closeSession(): void {
    const session = this.#session;
    this.#session = null;
    this.#endSubscriptions();
    if (session?.isOpen === true) session.close();
  }

  #stoppedMeanwhile(): Error {
    return new Error(`Broker ${this.id} was stopped while it was starting`);
  }

  async #readProperties(): Promise<BrokerProperties> {
    const { cluster, propertiesOf } = this.#context;
    const properties = new BrokerProperties(cluster.generation, await propertiesOf(this.address));
    advertisedAddress(this.address, cluster.generation, properties);
    return properties;
  }

  #writeRegistration(session: LocalSession): void {
    const { generation } = this.#context.cluster;
    const path = `/brokers/ids/${this.id}`;
    const address = advertisedAddress(this.address, generation, this.#properties);
    const rack = this.#properties.get('broker.rack');
    const data = writeRegistration(rack === '' ? address : { ...address, rack }, generation, Date.now());
    session.create(path, data, { ephemeral: true });
    // Real Kafka 3.9 brokers write their registration a second time once they are ready for requests.
    if (generation === '3.9') session.set(path, data);
  }

  /**
   * Handles the expiry of the broker's ZooKeeper session. The controller first processes the loss of the broker, and
   * then the broker registers again.
   */
  #registerAgain(): void {
    const { settle, onInternalError } = this.#context;
    this.#endSubscriptions();
    try {
      settle();
      this.register();
      settle();
    } catch (error) {
      onInternalError(error);
    }
  }

  #endSubscriptions(): void {
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
    this.#unsubscribe = [];
  }

  #makeListener(port: number): Listener {
    const { network, groups, failures, onInternalError } = this.#context;
    const broker: RespondingBroker = {
      id: this.id,
      cluster: this.#view,
      fetchSessions: this.#fetchSessions,
      groups,
      failures,
      onInternalError,
    };
    return new Listener(
      network,
      { server: 'broker', number: this.id, maxFrameBytes: MAX_FRAME_BYTES },
      (connection) => new BrokerConversation(connection, broker),
      port,
    );
  }
}
