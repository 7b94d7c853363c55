import { createPrivateKey, X509Certificate } from 'node:crypto';
import { fixture } from './tlsFixtures';

// Writes the PKCS12 files that keytool cannot write. All lists have open lengths.

const hex = (text: string): Buffer => Buffer.from(text, 'hex');
const list = (tag: number, items: readonly Buffer[]): Buffer =>
  Buffer.concat([Buffer.of(tag, 0x80), ...items, hex('0000')]);
const tagged = (item: Buffer): Buffer => list(0xa0, [item]);

export const sequence = (...items: readonly Buffer[]): Buffer => list(0x30, items);
export const octets = (bytes: Buffer): Buffer => primitive(4, bytes);
export const integer = (value: number): Buffer => primitive(2, fourBytes(value));
/** An identifier below 1.2.840.113549. */
export const oid = (...numbers: readonly number[]): Buffer =>
  primitive(6, Buffer.concat([hex('2a864886f70d'), Buffer.from(numbers)]));

function fourBytes(value: number): Buffer {
  return hex(value.toString(16).padStart(8, '0'));
}

function primitive(tag: number, content: Buffer): Buffer {
  return Buffer.concat([Buffer.of(tag, 0x84), fourBytes(content.length), content]);
}

/** In two pieces. */
function data(bytes: Buffer): Buffer {
  return sequence(oid(1, 7, 1), tagged(list(0x24, [bytes.subarray(0, 3), bytes.subarray(3)].map(octets))));
}

const BAG_KINDS = { key: 1, encryptedKey: 2, certificate: 3, secret: 5, nested: 6 };

export function bag(kind: keyof typeof BAG_KINDS, value: Buffer): Buffer {
  return sequence(oid(1, 12, 10, 1, BAG_KINDS[kind]), tagged(value));
}

export function certificateBag(name: string): Buffer {
  return bag(
    'certificate',
    sequence(oid(1, 9, 22, 1), tagged(octets(new X509Certificate(fixture(name)).raw))),
  );
}

export function keyBag(name: string, passphrase?: string, cipher = 'aes-256-cbc'): Buffer {
  const encryption = passphrase === undefined ? undefined : { cipher, passphrase };
  const key = createPrivateKey(fixture(name)).export({ type: 'pkcs8', format: 'der', ...encryption });
  return bag(encryption ? 'encryptedKey' : 'key', key);
}

export function pkcs12File(bags: readonly Buffer[], macOf?: (content: Buffer) => Buffer): Buffer {
  const content = sequence(data(sequence(...bags)));
  return sequence(hex('020103'), data(content), ...(macOf ? [macOf(content)] : []));
}
