import type { Socket } from 'node:net';

import type { ClientConnection, Conversation } from './Conversation';
import { DelayLine } from './DelayLine';
import type { EmbeddedNetwork, FaultyConnection } from './EmbeddedNetwork';
import { FrameSplitter } from './FrameSplitter';
import { resetSocket } from './resetSocket';

/**
 * The limit on queued bytes per direction. Above it, the connection applies backpressure and stops reading requests.
 */
const MAX_WAITING_BYTES = 1024 * 1024;

/** The estimated memory overhead of a queued frame, in addition to its data. */
const WAITING_FRAME_BYTES = 100;

export interface ConnectionTraits {
  readonly server: 'zookeeper' | 'broker';
  readonly number: number;
  readonly maxFrameBytes: number;
  /**
   * Handles ZooKeeper's four-letter commands. It is called with the first four bytes of a connection, which are
   * normally a length prefix. Returns the response text, or null if the bytes are not a command.
   */
  readonly plainCommand?: ((word: string) => string | null) | undefined;
}

/**
 * Wraps a client's socket and applies network faults in both directions. Requests are queued while the server is
 * processing an earlier request, or while the client is not reading its responses. If too much is queued, the socket is
 * paused.
 */
export class SocketConnection implements ClientConnection, FaultyConnection {
  readonly id: number;
  readonly remotePort: number;
  readonly server: 'zookeeper' | 'broker';
  readonly number: number;
  readonly #socket: Socket;
  readonly #network: EmbeddedNetwork;
  readonly #traits: ConnectionTraits;
  readonly #splitter: FrameSplitter;
  readonly #requests = new DelayLine();
  readonly #responses = new DelayLine();
  #client: string | null = null;
  #isOpen = true;
  /**
   * True once the connection is closing, or a `cutNextAnswer` fault has cut off a response. From then on, no new
   * requests or responses are accepted.
   */
  #isOver = false;
  #isFirst = true;
  #isInBlackHole = false;
  /** True while the server is still processing the previous request. */
  #isBusy = false;
  #conversation: Conversation | null = null;

  constructor(socket: Socket, network: EmbeddedNetwork, traits: ConnectionTraits) {
    this.#socket = socket;
    this.#network = network;
    this.#traits = traits;
    this.#splitter = new FrameSplitter(traits.maxFrameBytes);
    this.id = network.nextConnectionId();
    this.remotePort = socket.remotePort ?? 0;
    this.server = traits.server;
    this.number = traits.number;
  }

  /** Starts reading frames from the socket and passing them to `conversation`. */
  begin(conversation: Conversation): void {
    this.#conversation = conversation;
    this.#network.opened(this);
    this.#socket.setNoDelay();
    this.#socket.on('data', (chunk: Buffer) => this.#read(chunk));
    // Socket errors can be ignored, because a 'close' event always follows.
    this.#socket.on('error', () => undefined);
    this.#socket.on('drain', () => this.#applyBackpressure());
    this.#socket.on('end', () => this.#clientHasEnded());
    this.#socket.on('close', () => this.#close());
    this.rulesChanged();
  }

  get client(): string | null {
    return this.#client;
  }

  set client(client: string | null) {
    if (client === this.#client) return;
    this.#client = client;
    this.rulesChanged();
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  send(frame: Buffer): void {
    const bytes = Buffer.allocUnsafe(4 + frame.length);
    bytes.writeInt32BE(frame.length);
    frame.copy(bytes, 4);
    this.sendRaw(bytes);
  }

  sendRaw(bytes: Buffer): void {
    if (!this.#isOpen || this.#isOver) return;
    const delayMs = this.#network.drawDelayMs(this, 'answers');
    this.#responses.push(delayMs, bytes.length, () => this.#write(bytes));
    this.#applyBackpressure();
  }

  end(): void {
    if (!this.#isOpen || this.#isOver) return;
    this.#stopProcessing();
    this.#responses.push(0, 0, () => this.#socket.end());
  }

  reset(): void {
    resetSocket(this.#socket);
    this.#close();
  }

  drop(): void {
    this.reset();
  }

  rulesChanged(): void {
    this.#isInBlackHole = this.#network.isBlackHole(this, 'requests');
    this.#responses.hold(this.#network.isBlackHole(this, 'answers'));
    this.#applyBackpressure();
  }

  /** True while the server cannot take another request, because it is busy or too many responses are still unsent. */
  get #mustWait(): boolean {
    const areResponsesTaken =
      !this.#socket.writableNeedDrain && this.#responses.waitingBytes <= MAX_WAITING_BYTES;
    return this.#isBusy || !areResponsesTaken;
  }

  /**
   * Applies backpressure by pausing or resuming the request queue and the socket. Must be called after any state change
   * that can block or unblock requests.
   */
  #applyBackpressure(): void {
    if (!this.#isOpen) return;
    // Update the request queue before deciding whether to pause the socket. Resuming the queue can run requests
    // synchronously, and that changes the byte counts on which the decision depends.
    this.#requests.hold(!this.#isOver && (this.#isInBlackHole || this.#mustWait));
    const waitingBytes = this.#requests.waitingBytes + this.#splitter.pendingBytes;
    if (this.#requests.isBlocked && waitingBytes > MAX_WAITING_BYTES) this.#socket.pause();
    else if (this.#socket.isPaused()) this.#socket.resume();
  }

  #write(bytes: Buffer): void {
    if (this.#socket.destroyed) return;
    this.#writeOrCut(bytes);
    this.#applyBackpressure();
  }

  #writeOrCut(bytes: Buffer): void {
    const cutAfterBytes = this.#network.takeCut(this);
    if (cutAfterBytes === null) {
      this.#socket.write(bytes);
      return;
    }
    this.#stopProcessing();
    this.#responses.clear();
    // Reset only after the write has completed, because a reset discards unsent bytes.
    this.#socket.write(bytes.subarray(0, cutAfterBytes), () => this.reset());
  }

  #read(chunk: Buffer): void {
    if (this.#isOver) return;
    this.#splitter.push(chunk);
    try {
      this.#split();
    } catch (error) {
      // On an invalid frame length, real servers close the connection without a reset.
      if (!(error instanceof RangeError)) throw error;
      this.#socket.destroy();
      this.#close();
    }
  }

  #split(): void {
    while (this.#isOpen && !this.#isOver) {
      if (this.#isFirst && this.#tookPlainCommand()) return;
      const frame = this.#splitter.next();
      if (frame === null) break;
      this.#isFirst = false;
      const delayMs = this.#network.drawDelayMs(this, 'requests');
      this.#requests.push(delayMs, WAITING_FRAME_BYTES + frame.length, () => this.#deliver(frame));
    }
    this.#applyBackpressure();
  }

  #deliver(frame: Buffer): void {
    const work = this.#conversation?.received(frame);
    if (work !== undefined) {
      this.#isBusy = true;
      void work.then(() => {
        this.#isBusy = false;
        this.#applyBackpressure();
      });
    }
    this.#applyBackpressure();
  }

  #clientHasEnded(): void {
    // The client has closed its end of the connection. If the server is busy or has too many unsent responses, close
    // now and drop the queued requests, like a real server. Otherwise, only an injected network fault can be holding
    // requests in the queue, so deliver the requests before closing.
    if (this.#mustWait && !this.#isInBlackHole) this.end();
    else this.#requests.push(0, 0, () => this.end());
  }

  /**
   * Stops processing requests on this connection, and drops those that are queued. Reading from the socket continues,
   * but only to notice when the client closes the connection.
   */
  #stopProcessing(): void {
    this.#isOver = true;
    this.#requests.clear();
    this.#applyBackpressure();
  }

  #tookPlainCommand(): boolean {
    const head = this.#splitter.head();
    if (head === null || this.#traits.plainCommand === undefined) return false;
    const response = this.#traits.plainCommand(head.toString('latin1'));
    if (response === null) return false;
    this.sendRaw(Buffer.from(response));
    this.end();
    return true;
  }

  #close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#requests.clear();
    this.#responses.clear();
    this.#network.closed(this);
    this.#conversation?.closed();
  }
}
