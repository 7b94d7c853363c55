import { X509Certificate } from 'node:crypto';

import { errorText } from '../../common/errorText';
import { excerpt } from '../../common/excerpt';
import { MAX_ENTRIES } from '../../security/stores/javaStore';

/** One block of a PEM text. */
export interface PemBlock {
  readonly isComplete: true;
  /** For example `CERTIFICATE` or `ENCRYPTED PRIVATE KEY`. */
  readonly label: string;
  /** The whole block, in lines of the length that OpenSSL requires. */
  readonly text: string;
  /** True if the block is encrypted, and so needs a password. */
  readonly isEncrypted: boolean;
}

/** An incomplete PEM block: a BEGIN line without its END line, or the reverse. */
export interface PemFragment {
  readonly isComplete: false;
  /**
   * The label on the BEGIN or END line, such as `CERTIFICATE`. It may be incomplete. Never show it, because on a
   * damaged line it may run into the data of a private key.
   */
  readonly label: string;
  /** A description of what is missing, for error messages. */
  readonly wrong: string;
}

export type PemPart = PemBlock | PemFragment;

export interface Certificates {
  readonly certificates: readonly X509Certificate[];
  readonly texts: readonly string[];
}

/** Matches a complete PEM block, or an unmatched BEGIN or END line. */
const PART =
  /-----BEGIN ([A-Z0-9 ]+)-----([^\\-]*(?:-(?!----)[^\\-]*)*)-----END \1-----|-----(BEGIN|END)(?: ([A-Z0-9 ]*))?/g;
const LINE_LENGTH = /.{1,64}/g;

/**
 * Splits PEM text into blocks and fragments, and ignores anything between them. Like the Java clients, it accepts
 * spaces instead of line breaks, because in a properties file a block is a single line.
 */
export function pemParts(text: string): PemPart[] {
  const hasEscapes = text.includes('\\n');
  return Array.from(text.matchAll(PART), ([whole, label, body = '', marker, fragmentLabel = '']) =>
    label === undefined
      ? { isComplete: false, label: fragmentLabel, wrong: whatIsMissing(hasEscapes, marker === 'BEGIN') }
      : {
          isComplete: true,
          label,
          text: linesOf(whole, label, body),
          isEncrypted: label.startsWith('ENCRYPTED') || body.includes('Proc-Type: 4,ENCRYPTED'),
        },
  );
}

/** True if the text contains a PEM BEGIN line. The rest is not validated. */
export function isPem(text: string): boolean {
  return text.includes('-----BEGIN ');
}

/** The certificates of a PEM text, or what is wrong with it. */
export function certificatesOf(text: string): Certificates | { readonly wrong: string } {
  const parts = pemParts(text);
  const found = parts.filter(isCertificate);
  if (found.length === 0) return { wrong: whyMissing(parts.length, 'certificate') };
  // Limit the count, because OpenSSL gets slower with each certificate that is added to a store.
  if (found.length > MAX_ENTRIES) return { wrong: `it exceeds the limit of ${MAX_ENTRIES} certificates` };
  const certificates: X509Certificate[] = [];
  const texts: string[] = [];
  for (const part of found) {
    const subject = `certificate ${certificates.length + 1}`;
    if (!part.isComplete) return { wrong: `${subject} ${part.wrong}` };
    try {
      certificates.push(new X509Certificate(part.text));
      texts.push(part.text);
    } catch (error) {
      return { wrong: `${subject} cannot be read (${opensslReason(error)})` };
    }
  }
  return { certificates, texts };
}

export function shownSubject(certificate: X509Certificate): string {
  // `subject` is undefined for a certificate that has only subject alternative names.
  return excerpt(((certificate.subject as string | undefined) ?? '').replaceAll('\n', ', '));
}

/** Explains why PEM text lacks the certificate or key, without quoting the text. */
export function whyMissing(partCount: number, what: 'certificate' | 'private key'): string {
  if (partCount > 0) return `it contains no ${what}`;
  return `it is not PEM: there is no line -----BEGIN ${what.toUpperCase()}-----`;
}

/**
 * Extracts the reason from an OpenSSL error, such as "bad decrypt" from `error:1C800064:Provider routines::bad
 * decrypt`. It is safe to show, because OpenSSL does not quote its input.
 */
export function opensslReason(error: unknown): string {
  const message = errorText(error);
  return message.slice(message.lastIndexOf('::') + 1).replace(/^:/, '');
}

/**
 * True if the PEM block or fragment is a certificate. The label of a fragment may be cut short, so for a fragment, any
 * prefix of "CERTIFICATE" counts.
 */
function isCertificate({ isComplete, label }: PemPart): boolean {
  return label.endsWith('CERTIFICATE') || (!isComplete && 'CERTIFICATE'.startsWith(label));
}

function whatIsMissing(hasEscapes: boolean, hasBegin: boolean): string {
  if (hasEscapes) {
    return String.raw`is incomplete: it contains the characters \n instead of line breaks`;
  }
  return `is incomplete: its ${hasBegin ? 'END' : 'BEGIN'} line is missing`;
}

function linesOf(whole: string, label: string, body: string): string {
  // A colon means that the block is a key in the older encrypted format, which has header lines such as "Proc-Type:
  // 4,ENCRYPTED". Leave it unchanged, because rewrapping would remove the line breaks after those headers.
  if (body.includes(':')) return `${whole}\n`;
  const lines = body.replace(/\s+/g, '').match(LINE_LENGTH) ?? [];
  return [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----`, ''].join('\n');
}
