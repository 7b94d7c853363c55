import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';

/** Generates session ids as real ZooKeeper servers do, from the server's number, its start time and a counter. */
export class SessionIds {
  readonly #release: ZookeeperRelease;
  readonly #server: number;
  #next = 0n;

  constructor(release: ZookeeperRelease, server: number) {
    this.#release = release;
    this.#server = server;
    this.restart();
  }

  /** Advances the next id to the value that a server starting right now would use. Ids never go backwards. */
  restart(): void {
    // ZooKeeper 3.4 uses the wall clock, whereas 3.8 uses a monotonic clock that starts at boot.
    const nowMs = this.#release === '3.4' ? BigInt(Date.now()) : process.hrtime.bigint() / 1_000_000n;
    const first = (BigInt.asUintN(64, nowMs << 24n) >> 8n) | (BigInt(this.#server) << 56n);
    if (first > this.#next) this.#next = first;
  }

  next(): bigint {
    const id = this.#next;
    this.#next += 1n;
    return id;
  }
}

/** Formats a session id as ZooKeeper does: in hexadecimal, with a "0x" prefix and no leading zeros. */
export function sessionIdText(id: bigint): string {
  return `0x${id.toString(16)}`;
}

/**
 * The constant from which session passwords are derived. All real servers use the same value, so that any server can
 * verify a password that another server issued.
 */
const SECRET = 0xb341_5c00n;
const PASSWORD_BYTES = 16;

/** The parameters of java.util.Random, the generator with which real servers derive session passwords. */
const MULTIPLIER = 0x5_deec_e66dn;
const INCREMENT = 0xbn;
const STATE_BITS = 48;
const UNUSED_BITS = 16n;

/** Derives the password of a session from its id. */
export function passwordOf(sessionId: bigint): Buffer {
  let state = BigInt.asUintN(STATE_BITS, sessionId ^ SECRET ^ MULTIPLIER);
  const password = Buffer.alloc(PASSWORD_BYTES);
  for (let at = 0; at < PASSWORD_BYTES; at += 4) {
    state = BigInt.asUintN(STATE_BITS, state * MULTIPLIER + INCREMENT);
    password.writeUInt32LE(Number(state >> UNUSED_BITS), at);
  }
  return password;
}
