import type { Socket } from 'node:net';

import { resetSocket } from '../../../../lib/testing/network/resetSocket';
import type { Draw } from '../../../support/Draw';
import { withLength } from '../../../support/proxy/frames';
import type { Direction, Link } from '../../../support/proxy/Link';
import { nowMs, STALL_MS, type WireFact } from '../check/History';
import type { Latency, NetworkFault } from '../plan/Schedule';
import type { Protocol } from './Protocol';

/**
 * A `silence` fault holds back a connection's frames. When the fault ends, they are delivered after a random delay of
 * up to this long. They may therefore arrive after frames that were sent later on a new connection.
 */
export const RESEND_MS = 500;
/**
 * How long a stale coordinator takes to fail a commit that it cannot replicate: the default of
 * `offsets.commit.timeout.ms`.
 */
const REPLICATION_MS = 5_000;

export interface ConnectionOptions {
  readonly protocol: Protocol;
  readonly latency: () => Latency;
  /** The faults that affect this connection at the moment. */
  readonly faults: () => readonly NetworkFault[];
  /**
   * Simulates a coordinator that has been replaced without noticing. Returns the response that such a coordinator would
   * send to this request, or null if the request should be forwarded to the server.
   */
  readonly staleResponseTo: (request: Buffer) => Buffer | null;
  readonly draw: Draw;
  readonly record: (fact: WireFact) => void;
}

interface Pending {
  readonly id: number;
  readonly request: Buffer;
  readonly sentMs: number;
  readonly arrivedMs: number;
  /** The response that the proxy sends instead of forwarding the request; null if the server gets the request. */
  readonly refusal: Buffer | null;
}

/**
 * Proxies one connection between a member and a server. Injects the schedule's network faults, and records the member's
 * writes, such as offset commits.
 */
export class FaultyConnection {
  /** The last ZooKeeper session id or member id that the server has assigned on this connection. */
  session: string | null = null;
  watchesPhase = false;
  readonly #link: Link;
  readonly #member: Socket;
  readonly #server: Socket;
  readonly #options: ConnectionOptions;

  /** Requests without a response, oldest first. */
  readonly #pending: Pending[] = [];
  /**
   * When the server finished the previous request. A server handles the requests of a connection one at a time, so it
   * cannot have started on the next request before this time.
   */
  #endedMs = 0;
  #isHandshake: boolean;
  #awaitsHandshake: boolean;

  constructor(link: Link, options: ConnectionOptions) {
    const { client: member, server } = link;
    this.#link = link;
    this.#member = member;
    this.#server = server;
    this.#options = options;
    this.#isHandshake = this.#awaitsHandshake = options.protocol.hasHandshake;
    link.isSilent = (direction) =>
      options.faults().some((fault) => fault.kind === 'silence' && fault.directions.includes(direction));
    link.onFrames('requests', (request) => {
      const sentMs = nowMs();
      this.watchesPhase ||= options.protocol.watchesPhase(request);
      this.#send('requests', () => this.#requestArrives(request, sentMs), options.protocol.isWrite(request));
    });
    link.onFrames('responses', (response) => this.#serverResponds(response));
    for (const socket of [member, server]) socket.on('end', () => socket.end());
    // When a member closes the connection or dies, let the requests in flight reach the server before the close does.
    member.on('close', () => this.#send('requests', () => server.end()));
    server.on('close', () => {
      this.#link.lanes.requests.clear();
      for (const pending of this.#pending.splice(0))
        if (pending.refusal === null) this.#record(pending, null);
      this.#send('responses', () => member.end());
    });
  }

  get protocol(): Protocol {
    return this.#options.protocol;
  }

  get isClosed(): boolean {
    return this.#link.isClosed;
  }

  faultIsOver(): void {
    for (const lane of Object.values(this.#link.lanes)) lane.resumeIn(this.#options.draw.number(RESEND_MS));
  }

  #reset(): void {
    for (const lane of Object.values(this.#link.lanes)) lane.clear();
    resetSocket(this.#member);
    this.#server.end();
  }

  #requestArrives(request: Buffer, sentMs: number): void {
    if (!this.#server.writable) return;
    if (this.#happens('break')) {
      this.#reset();
      return;
    }
    const { protocol, draw } = this.#options;
    const id = this.#isHandshake ? null : protocol.idOf(request);
    this.#isHandshake = false;
    const stale = this.#options.staleResponseTo(request);
    if (stale !== null && protocol.isWrite(request))
      this.#link.lanes.responses.send(REPLICATION_MS, () => undefined);
    const refusal = id !== null && this.#happens('fail requests') ? protocol.refusalOf(request, draw) : stale;
    if (id !== null) this.#pending.push({ id, request, sentMs, arrivedMs: nowMs(), refusal });
    if (refusal === null) this.#server.write(withLength(request));
    this.#sendRefusals();
  }

  #serverResponds(response: Buffer): void {
    const [oldest] = this.#pending;
    const { protocol } = this.#options;
    if (this.#awaitsHandshake) this.session = protocol.sessionIn(null, response);
    this.#awaitsHandshake = false;
    if (oldest?.id === response.readInt32BE(0)) {
      this.session = protocol.sessionIn(oldest.request, response) ?? this.session;
      this.#pending.shift();
      this.#record(oldest, response);
    }
    this.#respond(response);
    this.#sendRefusals();
  }

  /** Sends the proxy's own responses that are next in line. Responses must keep the order of their requests. */
  #sendRefusals(): void {
    for (let refusal = this.#pending[0]?.refusal; refusal; refusal = this.#pending[0]?.refusal) {
      this.#pending.shift();
      this.#respond(refusal);
    }
  }

  #respond(response: Buffer): void {
    this.#send('responses', () => {
      if (!this.#member.writable) return;
      const bytes = withLength(response);
      const isCut = this.#happens('break');
      this.#member.write(isCut ? bytes.subarray(0, this.#options.draw.between(1, bytes.length)) : bytes);
      if (isCut) this.#reset();
    });
  }

  #record({ request, sentMs, arrivedMs }: Pending, response: Buffer | null): void {
    const { protocol, record } = this.#options;
    const sinceMs = Math.max(arrivedMs, this.#endedMs);
    this.#endedMs = nowMs();
    if (this.#endedMs - sinceMs >= STALL_MS && !protocol.mayWait(request))
      record({ type: 'stalled', of: protocol.server, sinceMs });
    protocol
      .factsOf(request, response, { sentMs, arrivedMs, isAbandoned: !this.#member.writable })
      .forEach(record);
  }

  #send(direction: Direction, arrive: () => void, isWrite = false): void {
    const { faults, latency, draw } = this.#options;
    const latencyMs = latency().frameMs + (isWrite ? latency().writeMs : 0);
    const longestMs = faults().reduce(
      (ms, fault) => (fault.kind === 'slow' ? Math.max(ms, fault.delayMs) : ms),
      latencyMs,
    );
    this.#link.lanes[direction].send(draw.between(0, longestMs), arrive);
  }

  #happens(kind: 'break' | 'fail requests'): boolean {
    const { faults, draw } = this.#options;
    return faults().some((fault) => fault.kind === kind && draw.chance(fault.share));
  }
}
