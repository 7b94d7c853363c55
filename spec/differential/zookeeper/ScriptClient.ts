import { RawConnection } from '../RawConnection';
import { connectFrame, NO_PASSWORD, requestFrame, type ConnectFields } from './requestFrames';
import { closeSession, ping, type ZookeeperRequest } from './requests';
import type { Shape } from './responseShapes';
import type { ScriptedServer } from './ScriptedServer';
import type { Tape, TapedResponse } from './Tape';

/** A server that sends nothing for this long counts as silent. The longest normal wait is a session expiry of 3 s. */
const LIMIT_MS = 8000;

/** How to read a received frame, and whether it is the last one to wait for. */
type Expectation = (frame: Buffer) => { readonly shape: Shape; readonly isLast: boolean };

/** A client in a script, with at most one connection. It records everything that it receives. */
export class ScriptClient {
  readonly name: string;
  readonly #server: ScriptedServer;
  readonly #tape: Tape;
  #connection: RawConnection | null = null;
  #sessionId = 0n;
  #password: Buffer = NO_PASSWORD;
  #zxid = 0n;
  /** Xid of the last request that took the next number. */
  #xid = 0;

  constructor(name: string, server: ScriptedServer, tape: Tape) {
    this.name = name;
    this.#server = server;
    this.#tape = tape;
  }

  /** 0n without a session. */
  get sessionId(): bigint {
    return this.#sessionId;
  }

  get password(): Buffer {
    return this.#password;
  }

  /** The highest zxid that the client has seen. */
  get zxid(): bigint {
    return this.#zxid;
  }

  /** Connects, and resumes the client's session or requests a new one. */
  async connect(fields: ConnectFields = {}): Promise<void> {
    await this.connectOnly();
    const mine = { sessionId: this.#sessionId, password: this.#password, lastZxidSeen: this.#zxid };
    this.send(connectFrame({ ...mine, ...fields }));
    await this.receive('connect', 'connect');
  }

  /** Connects without sending anything. */
  async connectOnly(): Promise<void> {
    this.drop();
    this.#connection = await RawConnection.open(this.#server);
  }

  /** Sends the requests one by one, and waits for each response. */
  async request(...requests: readonly ZookeeperRequest[]): Promise<void> {
    for (const request of requests) await this.requestTogether(request);
  }

  /** Sends all requests at once, and records everything up to the last response, including watch events. */
  async requestTogether(...requests: readonly ZookeeperRequest[]): Promise<void> {
    const waiting = requests.map((request) => ({ request, xid: request.xid ?? this.#nextXid() }));
    this.send(Buffer.concat(waiting.map(({ request, xid }) => requestFrame(request, xid))));
    await this.#take(requests.map(({ label }) => label).join(' + '), (frame) => {
      const index = waiting.findIndex(({ xid }) => xid === xidOf(frame));
      // Responses arrive in the order of the requests, so a skipped request has no response.
      const completed = waiting.splice(0, index + 1).at(-1);
      return { shape: completed?.request.shape ?? 'nothing', isLast: waiting.length === 0 };
    });
  }

  /** Records the next events if they are not caused by a request of this client. */
  async events(count: number): Promise<void> {
    let left = count;
    await this.#take(`${count} events`, () => {
      left -= 1;
      return { shape: 'nothing', isLast: left === 0 };
    });
  }

  /** Records the next frame. */
  async receive(what: string, shape: Shape = 'nothing'): Promise<void> {
    await this.#take(what, () => ({ shape, isLast: true }));
  }

  /** Records everything until the connection is closed. */
  async closed(after = ''): Promise<void> {
    await this.#take(`${after}: end of the connection`, () => ({ shape: 'nothing', isLast: false }));
  }

  /** Sends any bytes, not necessarily a valid request. */
  send(bytes: Buffer): void {
    this.#connection?.send(bytes);
  }

  /** Closes the connection but keeps the session. */
  drop(): void {
    this.#connection?.close();
    this.#connection = null;
  }

  /** Makes the next connection request a new session. */
  forgetSession(): void {
    this.#sessionId = 0n;
    this.#password = NO_PASSWORD;
  }

  /** Closes the session, after all pending events, and the connection. */
  async end(): Promise<void> {
    if (this.#sessionId !== 0n && this.#connection?.isOpen !== true) await this.connect();
    if (this.#sessionId !== 0n) {
      await this.request(ping(), closeSession());
      await this.closed('closeSession');
    }
    this.forgetSession();
    this.drop();
  }

  /** Makes the server expire the session, and waits until it has closed the connection. */
  async expire(): Promise<void> {
    await this.#server.expireSession(`0x${BigInt.asUintN(64, this.#sessionId).toString(16)}`);
    await this.closed('expiry');
    this.forgetSession();
  }

  async #take(what: string, expectation: Expectation): Promise<void> {
    const responses: TapedResponse[] = [];
    for (let isLast = false; !isLast;) {
      const frame = (await this.#connection?.next(LIMIT_MS)) ?? 'closed';
      if (typeof frame === 'string') {
        responses.push(frame);
        // A server that does not respond to one request will not respond to the next one either.
        if (frame === 'silent') this.#connection?.close();
        break;
      }
      const expected = expectation(frame);
      isLast = expected.isLast;
      responses.push({ shape: expected.shape, frame });
      this.#learn(expected.shape, frame);
    }
    this.#tape.add({ request: `${this.name}: ${what}`, responses });
  }

  #learn(shape: Shape, frame: Buffer): void {
    if (shape === 'connect') {
      if (frame.length < 36) return;
      this.#sessionId = frame.readBigInt64BE(8);
      this.#password = frame.subarray(20, 36);
    } else if (frame.length >= 12) {
      const zxid = frame.readBigInt64BE(4);
      if (zxid > this.#zxid) this.#zxid = zxid;
    }
  }

  #nextXid(): number {
    this.#xid += 1;
    return this.#xid;
  }
}

/** NaN if the frame is too short to have one. */
function xidOf(frame: Buffer): number {
  return frame.length >= 4 ? frame.readInt32BE() : NaN;
}
