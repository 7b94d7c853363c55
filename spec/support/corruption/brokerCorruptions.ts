import { changed, goOn, ints, framed, type Corruption } from './corruption';
import { apiOf, withChangedPart } from './fetchedParts';
import { EXTREMES, frameCorruptions } from './frameCorruptions';
import { recordCorruptions } from './recordCorruptions';

const API_VERSIONS = 18;
const FETCH = 1;
/**
 * Fetch versions that together cover message formats 0, 1 and 2. The corruption 'older versions of Fetch' writes one of
 * them into an ApiVersions response, as the highest version that the broker supports.
 */
const OLDER_VERSIONS = [0, 2, 3, 4, 8, 11];
const APIS_AT = 14;
const API_BYTES = 6;
const ID_AT = 4;
const BODY_AT = 8;
const CODES = Array.from({ length: 110 }, (_, n) => n - 1).filter((code) => code !== 0);

/** Corruptions of a broker's responses. */
export const brokerCorruptions: readonly Corruption[] = [
  ...frameCorruptions,
  ...recordCorruptions,
  {
    kind: 'another correlation id',
    apply({ frame }, chance) {
      const id = frame.readInt32BE(ID_AT);
      const other = chance.of([id + 1, id - 1, -1, 0x7fff_ffff, -0x8000_0000]);
      return goOn(changed(frame, (copy) => copy.writeInt32BE(other | 0, ID_AT)));
    },
  },
  {
    kind: 'another error code of a partition',
    weight: 2,
    apply: (response, chance) => withChangedPart(response, chance, () => ({ errorCode: chance.of(CODES) })),
  },
];

/** Additional corruptions for brokers from 0.11 on. */
export const newerBrokerCorruptions: readonly Corruption[] = [
  {
    kind: 'other versions',
    isPlausible: true,
    apply({ frame, request }, chance) {
      if (apiOf(request) !== API_VERSIONS) return null;
      const apis = Array.from({ length: chance.below(30) }, (_, n) =>
        Buffer.concat([ints(n << 16), chance.bytes(4)]).subarray(0, 6),
      );
      const error = Buffer.from([0, chance.isTrue(0.8) ? 0 : 35]);
      return goOn(framed(frame.subarray(ID_AT, BODY_AT), error, ints(apis.length), ...apis));
    },
  },
  {
    kind: 'older versions of Fetch',
    isPlausible: true,
    weight: 2,
    apply({ frame, request }, chance) {
      if (apiOf(request) !== API_VERSIONS) return null;
      // After its error code and count, an ApiVersions response lists each API's key, lowest and highest version.
      for (let at = APIS_AT; at + API_BYTES <= frame.length; at += API_BYTES) {
        if (frame.readInt16BE(at) !== FETCH) continue;
        return goOn(changed(frame, (copy) => copy.writeInt16BE(chance.of(OLDER_VERSIONS), at + 4)));
      }
      return null;
    },
  },
  {
    kind: 'other aborted transactions',
    isPlausible: true,
    apply(response, chance) {
      const half = (): number => (chance.isTrue(0.6) ? 0 : chance.of(EXTREMES));
      const int64 = (): number => half() * 2 ** 32 + (half() >>> 0);
      const abortedTransactions = Array.from({ length: chance.below(5) }, () => ({
        producerId: int64(),
        firstOffset: int64(),
      }));
      return withChangedPart(response, chance, (_part, version) =>
        version >= 4 ? { abortedTransactions } : null,
      );
    },
  },
];
