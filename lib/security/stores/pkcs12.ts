import type { X509Certificate } from 'node:crypto';

import { Asn1 } from './Asn1';
import {
  certificateOf,
  checkEntryCount,
  readCertificate,
  readPrivateKey,
  unsupported,
  type Identity,
  type JavaStore,
  type StoredKey,
} from './javaStore';
import { Pkcs12Protection } from './Pkcs12Protection';

const DATA = '1.2.840.113549.1.7.1';
const ENCRYPTED_DATA = '1.2.840.113549.1.7.6';
const KEY_BAG = '1.2.840.113549.1.12.10.1.1';
const ENCRYPTED_KEY_BAG = '1.2.840.113549.1.12.10.1.2';
const CERTIFICATE_BAG = '1.2.840.113549.1.12.10.1.3';
const NESTED_BAGS = '1.2.840.113549.1.12.10.1.6';
const LOCAL_KEY_ID = '1.2.840.113549.1.9.21';
const TRUSTED_BY_JAVA = '2.16.840.1.113894.746875.1.1';
const MAX_CHAIN_LENGTH = 32;

/** An entry of a PKCS12 file, such as a key or a certificate. The standard calls it a SafeBag. */
interface Bag {
  readonly kind: string;
  readonly value: Asn1;
  /** The `localKeyId` attribute, if any. A key and its certificate have the same id. */
  readonly keyId: string | undefined;
  readonly isTrusted: boolean;
}

interface CertificateBag extends Bag {
  readonly certificate: X509Certificate;
}

/** Reads a PKCS12 file (RFC 7292). Secret keys and revocation lists in it are skipped. */
export function readPkcs12(content: Buffer, password: string | undefined): JavaStore {
  const protection = new Pkcs12Protection();
  const file = Asn1.read(content);
  const bags = bagsOfFile(file, protection, password);
  const certificateBags = bags
    .filter(({ kind }) => kind === CERTIFICATE_BAG)
    .map((bag) => ({ ...bag, certificate: readCertificate(bag.value.item(1).item(0).octets()) }));
  const certificates = certificateBags.map(({ certificate }) => certificate);
  const keys = bags
    .filter(({ kind }) => kind === KEY_BAG || kind === ENCRYPTED_KEY_BAG)
    .map((bag) => storedKey(bag, certificateBags, protection));
  const entries = [...certificateBags.filter(({ isTrusted }) => isTrusted), ...keys];
  // If the file has no keys and no certificates marked as trusted, trust all its certificates. A file without keys can
  // only be meant as a trust store, and OpenSSL does not write Java's "trusted" attribute.
  const trusted =
    entries.length === 0 ? certificates : entries.flatMap(({ certificate }) => certificate ?? []);
  return { certificates, trusted, keys, lacksMac: file.items[2] === undefined };
}

function bagsOfFile(file: Asn1, protection: Pkcs12Protection, password: string | undefined): Bag[] {
  const signed = plainContent(file.item(1));
  const parts = Asn1.read(signed).items;
  checkEntryCount(parts.length);
  const mac = file.items[2];
  // Skip the integrity check if there is no password. Java also lets the unencrypted parts be read without a password.
  if (mac && password !== undefined) protection.verify(mac, signed, password);
  const bags: Bag[] = [];
  for (const part of parts) {
    if (part.item(0).oid() === ENCRYPTED_DATA) {
      const info = part.item(1).item(0).item(1);
      addBags(bags, protection.decrypt(info.item(1), info.item(2).octets(), password ?? ''));
    } else {
      addBags(bags, Asn1.read(plainContent(part)));
    }
  }
  return bags;
}

function plainContent(info: Asn1): Buffer {
  const type = info.item(0).oid();
  return type === DATA ? info.item(1).item(0).octets() : unsupported(`content of the type ${type}`);
}

function addBags(bags: Bag[], list: Asn1): void {
  for (const bag of list.items) {
    const kind = bag.item(0).oid();
    const value = bag.item(1).item(0);
    const attributes = new Map(bag.items[2]?.items.map((one) => [one.item(0).oid(), one.item(1)]));
    const keyId = attributes.get(LOCAL_KEY_ID)?.octets().toString('hex');
    bags.push({ kind, value, keyId, isTrusted: attributes.has(TRUSTED_BY_JAVA) });
    checkEntryCount(bags.length);
    if (kind === NESTED_BAGS) addBags(bags, value);
  }
}

function storedKey(
  { kind, value, keyId }: Bag,
  bags: readonly CertificateBag[],
  protection: Pkcs12Protection,
): StoredKey {
  const certificate = bags.find((bag) => keyId !== undefined && bag.keyId === keyId)?.certificate;
  return {
    certificate,
    open(password) {
      const plain =
        kind === KEY_BAG ? value : protection.decrypt(value.item(0), value.item(1).octets(), password);
      const key = readPrivateKey(plain.encoded);
      // The file may contain several versions of the same CA certificate. For the key's chain, prefer a version that is
      // not marked as trusted, because it was stored together with the key. A version that is marked as trusted was
      // added separately, and may be older.
      const all = bags
        .toSorted((a, b) => Number(a.isTrusted) - Number(b.isTrusted))
        .map((bag) => bag.certificate);
      return { key, chain: chainOf(certificateOf(key, certificate ? [certificate, ...all] : all), all) };
    },
  };
}

/**
 * Builds the certificate chain that starts with `first` by searching `all` for each issuer, because a PKCS12 file does
 * not record chains.
 */
function chainOf(first: X509Certificate, all: readonly X509Certificate[]): Identity['chain'] {
  const chain: [X509Certificate, ...X509Certificate[]] = [first];
  for (const link of chain) {
    if (link.checkIssued(link) || chain.length === MAX_CHAIN_LENGTH) break;
    const issuer = all.find(
      (other) => link.checkIssued(other) && !chain.some(({ raw }) => raw.equals(other.raw)),
    );
    if (issuer) chain.push(issuer);
  }
  return chain;
}
