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
  /** Whether a password is needed to read it. */
  readonly isEncrypted: boolean;
}

/** A BEGIN line without its END line, or the other way round: the text has been cut off. */
export interface PemFragment {
  readonly isComplete: false;
  /** Can be cut off, too. Never show it: it may contain a part of a key. */
  readonly label: string;
  /** For messages. */
  readonly wrong: string;
}

export type PemPart = PemBlock | PemFragment;

export interface Certificates {
  readonly certificates: readonly X509Certificate[];
  readonly texts: readonly string[];
}

/** A block, or a BEGIN or END line that belongs to none. */
const PART =
  /-----BEGIN ([A-Z0-9 ]+)-----([^\\-]*(?:-(?!----)[^\\-]*)*)-----END \1-----|-----(BEGIN|END)(?: ([A-Z0-9 ]*))?/g;
const LINE_LENGTH = /.{1,64}/g;

/**
 * The parts of a PEM text; anything between them is ignored. Like the Kafka clients, this accepts spaces instead of line
 * breaks, because in a properties file a block is a single line.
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

/** Whether the text is meant to be PEM. */
export function isPem(text: string): boolean {
  return text.includes('-----BEGIN ');
}

/** The certificates of a PEM text, or what is wrong with it. */
export function certificatesOf(text: string): Certificates | { readonly wrong: string } {
  const parts = pemParts(text);
  const found = parts.filter(isCertificate);
  if (found.length === 0) return { wrong: whyMissing(parts.length, 'certificate') };
  // The time that OpenSSL takes to add a certificate grows with the number of those before it.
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
  // A certificate that has only alternative names has no subject.
  return excerpt(((certificate.subject as string | undefined) ?? '').replaceAll('\n', ', '));
}

/** Why a PEM text does not contain what is needed, without showing the text. */
export function whyMissing(partCount: number, what: 'certificate' | 'private key'): string {
  if (partCount > 0) return `it contains no ${what}`;
  return `it is not PEM: there is no line -----BEGIN ${what.toUpperCase()}-----`;
}

/** The last part of `error:1C800064:Provider routines::bad decrypt`. OpenSSL does not quote what it reads. */
export function opensslReason(error: unknown): string {
  const message = errorText(error);
  return message.slice(message.lastIndexOf('::') + 1).replace(/^:/, '');
}

/** A line that was cut off may contain only the start of the label. */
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
  // Keys in the older encrypted format have header lines, whose ends could not be restored.
  if (body.includes(':')) return `${whole}\n`;
  const lines = body.replace(/\s+/g, '').match(LINE_LENGTH) ?? [];
  return [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----`, ''].join('\n');
}
