import { performance } from 'node:perf_hooks';

import type { ServerAddress } from '../cluster/clusterFiles';
import type { TestCluster } from '../cluster/TestCluster';
import { nextInOrder } from '../order';
import { FaultProxy } from './FaultProxy';
import { withLength } from './frames';
import type { Link } from './Link';
import {
  connectRequest,
  dataOf,
  decodeReply,
  decodeRequest,
  eventOf,
  sessionOf,
  type DecodedReply,
  type DecodedRequest,
  type SessionKey,
  type ZookeeperOp,
} from './zookeeperFrames';

/** One request with its response, or one watch event (which has no request). */
export interface ZookeeperRecord {
  readonly op: ZookeeperOp;
  /** The node's path without the chroot, or null if the request has no path. For a transaction, its first path. */
  readonly path: string | null;
  /** The data that create, recreate and setData write, or that getData returned. */
  data: string | null;
  /** Whether a read asked for a watch. */
  readonly watch: boolean;
  readonly ephemeral: boolean;
  /**
   * When the proxy received this request or watch event. The value is not a time, but a sequence number from the
   * counter (`nextInOrder`) that specs use to order events.
   */
  readonly sentAt: number;
  readonly sentMs: number;
  /**
   * When the proxy forwarded the response to the client, as a sequence number from the event counter `nextInOrder`. The
   * value is Infinity until the response has been forwarded.
   */
  respondedAt: number;
  respondedMs: number;
  /** 0 for success, else ZooKeeper's error code; null until the server has responded. */
  error: number | null;
}

/**
 * A handle on the responses that `ZookeeperTap.hold` keeps from reaching the client. Later responses on the same
 * connection wait behind them.
 */
export interface Hold {
  /** Resolves with the first response that is held back. */
  readonly held: Promise<ZookeeperRecord>;
  /** Forwards the held responses, and stops holding back later ones. */
  release(): void;
}

interface Rule {
  readonly matches: (record: ZookeeperRecord) => boolean;
  readonly until: (record: ZookeeperRecord) => Promise<unknown>;
}

/** A proxy in front of a ZooKeeper server that records requests, and can hold back responses. */
export class ZookeeperTap implements AsyncDisposable {
  readonly proxy: FaultProxy;
  /** All requests and watch events, in the order in which they were sent. */
  readonly records: ZookeeperRecord[] = [];
  /** Every session that was opened or resumed through this tap, by session id, such as "0x15c0ffee". */
  readonly sessions = new Map<string, SessionKey>();
  readonly #chroot: string;
  readonly #rules = new Set<Rule>();

  private constructor(target: ServerAddress, chroot: string) {
    this.proxy = new FaultProxy(target, (link) => this.#carry(link));
    this.#chroot = chroot;
  }

  /** Starts a tap in front of one ZooKeeper server of the cluster. Servers are numbered from 1. */
  static async start(
    { zookeeperServers, zookeeperConnect }: Pick<TestCluster, 'zookeeperServers' | 'zookeeperConnect'>,
    server = 1,
  ): Promise<ZookeeperTap> {
    const target = zookeeperServers[server - 1];
    if (target === undefined) throw new Error(`unknown ZooKeeper server ${server}`);
    const tap = new ZookeeperTap(target, zookeeperConnect.replace(/^[^/]*/, ''));
    await tap.proxy.listen();
    return tap;
  }

  /** The value of `zookeeper.connect` for a client that connects through this tap. */
  get connectString(): string {
    return `${this.proxy.address}${this.#chroot}`;
  }

  /** Returns the recorded requests or watch events that have the operation `op` and the node path `path`. */
  of(op: ZookeeperOp, path: string): ZookeeperRecord[] {
    return this.records.filter((record) => record.op === op && record.path === path);
  }

  /** Holds back all matching responses and watch events, until `release` is called on the returned handle. */
  hold(matches: (record: ZookeeperRecord) => boolean): Hold {
    let report: (record: ZookeeperRecord) => void = () => undefined;
    const held = new Promise<ZookeeperRecord>((resolve) => (report = resolve));
    let open: () => void = () => undefined;
    const opened = new Promise<void>((resolve) => (open = resolve));
    const forget = this.#addRule(matches, (record) => {
      report(record);
      return opened;
    });
    return {
      held,
      release: () => {
        forget();
        open();
      },
    };
  }

  /** Delays each matching response by `ms`, until the returned function is called. */
  delay(matches: (record: ZookeeperRecord) => boolean, ms: number): () => void {
    return this.#addRule(matches, () => new Promise((resolve) => setTimeout(resolve, ms)));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.proxy[Symbol.asyncDispose]();
  }

  #carry(link: Link): void {
    /** Requests without a response, oldest first. */
    const pending: { readonly xid: number | null; readonly record: ZookeeperRecord }[] = [];
    let isFirstRequest = true;
    link.onFrames('requests', (frame) => {
      const request = isFirstRequest ? connectRequest() : decodeRequest(frame);
      isFirstRequest = false;
      pending.push({ xid: request.xid, record: this.#add(request) });
      link.pass('requests', () => link.server.write(withLength(frame)));
    });
    let isFirstResponse = true;

    let passed = Promise.resolve();
    link.onFrames('responses', (frame) => {
      const reply = isFirstResponse ? null : decodeReply(frame);
      if (isFirstResponse) this.#addSession(frame);
      isFirstResponse = false;
      const event = reply && eventOf(reply);
      const record = event
        ? this.#add({ ...connectRequest(), op: 'event', path: event.path })
        : takeBy(pending, reply?.xid ?? null);
      passed = passed.then(() => this.#respond(link, frame, record, reply));
    });
    link.passEnds();
  }

  async #respond(
    link: Link,
    frame: Buffer,
    record: ZookeeperRecord | undefined,
    reply: DecodedReply | null,
  ): Promise<void> {
    if (record !== undefined) {
      record.error = reply?.error ?? 0;
      if (reply !== null && record.op === 'getData') record.data = dataOf(reply);
      for (const rule of this.#rules) if (rule.matches(record)) await rule.until(record);
    }
    link.pass('responses', () => {
      if (!link.client.writable) return;
      if (record !== undefined) {
        record.respondedAt = nextInOrder();
        record.respondedMs = performance.now();
      }
      link.client.write(withLength(frame));
    });
  }

  #addRule(matches: Rule['matches'], until: Rule['until']): () => void {
    const rule = { matches, until };
    this.#rules.add(rule);
    return () => void this.#rules.delete(rule);
  }

  #addSession(frame: Buffer): void {
    const session = sessionOf(frame);
    this.sessions.set(session.name, session);
  }

  #add({ op, path, data, watch, ephemeral }: DecodedRequest): ZookeeperRecord {
    const record: ZookeeperRecord = {
      op,
      data,
      watch,
      ephemeral,
      path: path?.startsWith(this.#chroot) === true ? path.slice(this.#chroot.length) || '/' : path,
      sentAt: nextInOrder(),
      sentMs: performance.now(),
      respondedAt: Infinity,
      respondedMs: Infinity,
      error: null,
    };
    this.records.push(record);
    return record;
  }
}

/**
 * Removes and returns the oldest request in `pending` whose request id is `xid`. A search is needed because ZooKeeper
 * may answer out of order if a request has a reserved xid, as a ping does.
 */
function takeBy(
  pending: { readonly xid: number | null; readonly record: ZookeeperRecord }[],
  xid: number | null,
): ZookeeperRecord | undefined {
  const index = pending.findIndex((one) => one.xid === xid);
  return index < 0 ? undefined : pending.splice(index, 1)[0]?.record;
}
