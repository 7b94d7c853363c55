import { changed, framed, goOn, ints, type Response, type Chance, type Corruption } from './corruption';
import { EXTREMES, frameCorruptions } from './frameCorruptions';

/* Byte positions in a response. After the length come the xid, the 8-byte zxid, the error code and the body. */
const XID_AT = 4;
const ZXID_AT = 8;
const ERROR_AT = 16;
const BODY_AT = 20;
/* Byte positions in a connect response, which has a version, timeout, session id, password length and password. */
const TIMEOUT_AT = 8;
const SESSION_AT = 12;
const PASSWORD_AT = 20;
/** The position of the operation type in a request, after the length and the xid. */
const TYPE_AT = 8;

const CREATE = 1;
const READ = 4;
const CHILDREN = [8, 12];
const MULTI = 14;
const EVENT_XID = -1;
const FIXED_XIDS = [-1, -2, -4, -8, 0, 1, 0x7fff_ffff, -0x8000_0000];
/** ZooKeeper's error codes for denied access or rejected credentials. They stop a group member permanently. */
const REFUSALS = [-102, -114, -115, -124];
const CODES = Array.from({ length: 130 }, (_, n) => -1 - n).filter((code) => !REFUSALS.includes(code));

/** Wrong session timeouts for a connect response: zero, negative, tiny, close to the requested one, or huge. */
const TIMEOUTS = [0, -1, -0x8000_0000, 1, 5, 100, 900, 2000, 0x4000_0000, 0x7fff_ffff];

const isConnect = ({ previous }: Response): boolean => previous === null;

function typeOf({ request, previous }: Response): number | null {
  return request === null || previous === null ? null : request.readInt32BE(TYPE_AT);
}

/** Creates a corruption that writes one of `values` at position `at` of a connect response. */
function ofConnect(kind: string, at: number, values: readonly number[], isPlausible = false): Corruption {
  return {
    kind,
    isPlausible,
    apply: (response, chance) =>
      isConnect(response) && response.frame.length >= at + 4
        ? goOn(changed(response.frame, (copy) => copy.writeInt32BE(chance.of(values), at)))
        : null,
  };
}

/**
 * Creates a corruption for responses to the request types in `types`. It sets the error code to 0 (success) and
 * replaces the body with the result of `body`.
 */
function ofBody(
  kind: string,
  types: readonly number[],
  body: (chance: Chance) => Buffer,
  isPlausible = false,
): Corruption {
  return {
    kind,
    isPlausible,
    apply(response, chance) {
      const type = typeOf(response);
      if (type === null || !types.includes(type)) return null;
      const header = changed(response.frame.subarray(4, BODY_AT), (copy) =>
        copy.writeInt32BE(0, ERROR_AT - 4),
      );
      return goOn(framed(header, body(chance)));
    },
  };
}

function event(type: number, chance: Chance): Buffer {
  const path = Buffer.from(
    chance.of(['', '/', '/kafka', '/kafka/corrupted/1', 'constructor', '/other', '//']),
  );
  const length = chance.isTrue(0.6) ? path.length : chance.of(EXTREMES);
  return framed(ints(EVENT_XID, 0, 1, 0, type, chance.of([3, 0, -112, 7]), length), path);
}

/**
 * Creates a corruption that replaces the error code of a response. Each time it is applied, it uses the next code in
 * `codes`.
 */
function errorCodes(kind: string, weight: number, codes: readonly number[], isPlausible = false): Corruption {
  let turn = 0;
  return {
    kind,
    weight,
    isPlausible,
    apply(response, chance) {
      if (isConnect(response) || response.frame.length < BODY_AT) return null;
      const code = codes[turn % codes.length] ?? 0;
      turn += 1;
      const bytes = changed(response.frame, (copy) => copy.writeInt32BE(code, ERROR_AT));
      // Drop the body in most cases, because real servers send no body with an error.
      return goOn(chance.isTrue(0.8) ? framed(bytes.subarray(4, BODY_AT)) : bytes);
    },
  };
}

/** Corruptions of a ZooKeeper server's responses. */
export function zookeeperCorruptions(): readonly Corruption[] {
  return [
    ...frameCorruptions,
    errorCodes('another error code', 6, CODES),
    errorCodes('a refusal', 1, REFUSALS, true),
    {
      kind: 'another xid',
      apply(response, chance) {
        if (isConnect(response)) return null;
        const xid = response.frame.readInt32BE(XID_AT);
        const other = chance.of([...FIXED_XIDS, xid + 1, xid - 1]);
        return goOn(changed(response.frame, (copy) => copy.writeInt32BE(other | 0, XID_AT)));
      },
    },
    {
      kind: 'another transaction id',
      apply: (response, chance) =>
        isConnect(response) || response.frame.length < BODY_AT
          ? null
          : goOn(changed(response.frame, (copy) => void chance.bytes(8).copy(copy, ZXID_AT))),
    },
    {
      kind: 'an event of an unknown type first',
      apply: (response, chance) =>
        isConnect(response)
          ? null
          : goOn(
              Buffer.concat([
                event(chance.of([0, 5, 6, 7, 99, -1, -2, 0x7fff_ffff]), chance),
                response.frame,
              ]),
            ),
    },
    {
      kind: 'an event first',
      apply: (response, chance) =>
        isConnect(response)
          ? null
          : goOn(Buffer.concat([event(1 + chance.below(4), chance), response.frame])),
    },
    ofConnect('another timeout', TIMEOUT_AT, TIMEOUTS),
    ofConnect('another session id', SESSION_AT, [0, -1, 1, 0x7fff_ffff], true),
    ofConnect('another length of the password', PASSWORD_AT, EXTREMES),
    // The next corruptions use counts and lengths that each look valid, but that in combination may send a parser into
    // an endless loop.
    ofBody('endless children', CHILDREN, (chance) =>
      ints(0x7fff_ffff, chance.of([-4, -8, 0]), chance.of([-4, 0, 1])),
    ),
    ofBody('children without names', CHILDREN, () => Buffer.concat([ints(2, -1, -1), Buffer.alloc(68)])),
    ofBody('an endless transaction', [MULTI], (chance) =>
      Buffer.concat([ints(CREATE), Buffer.from([0]), ints(0, chance.of([-13, -4, -17]), 0, 0)]),
    ),
    ofBody(
      'an extreme number before the body',
      [CREATE, READ, ...CHILDREN, MULTI],
      (chance) => Buffer.concat([ints(chance.of(EXTREMES)), Buffer.alloc(68)]),
      true,
    ),
  ];
}
