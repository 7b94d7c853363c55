import type { Message } from '../common/types';
import { jsonEscaped, type OutputBuffer } from './OutputBuffer';

/** The most names of topics and headers whose JSON is kept. Producers can invent any number of header names. */
const MAX_NAMES = 1_000;
const MAX_NAME_LENGTH = 255;

const TOPIC = Buffer.from('{"topic":');
const PARTITION = Buffer.from(',"partition":');
const OFFSET = Buffer.from(',"offset":');
const TIMESTAMP = {
  create: Buffer.from(',"tstype":"create","ts":'),
  append: Buffer.from(',"tstype":"logappend","ts":'),
  unknown: Buffer.from(',"tstype":"unknown","ts":'),
};
const HEADERS = Buffer.from(',"headers":');
const KEY = Buffer.from(',"key":');
const PAYLOAD = Buffer.from(',"payload":');

const names = new Map<string, Buffer>();

/** Adds a message as the JSON object that `kcat -J` prints. */
export function addEnvelope(out: OutputBuffer, message: Message): void {
  const { headers, key, value } = message;
  out.bytes(TOPIC);
  addName(out, message.topic);
  out.bytes(PARTITION);
  out.number(message.partition);
  out.bytes(OFFSET);
  out.number(message.offset);
  out.bytes(TIMESTAMP[message.timestampType ?? 'unknown']);
  out.number(message.timestamp ?? -1);
  let areHeadersExact = true;
  if (headers.length > 0) {
    out.bytes(HEADERS);
    areHeadersExact = addHeaders(out, headers, addText);
  }
  out.bytes(KEY);
  const isKeyExact = addText(out, key);
  out.bytes(PAYLOAD);
  const isValueExact = addText(out, value);

  // The fields above are kcat's, and lose bytes that are not UTF-8.
  if (!isKeyExact) {
    out.text(',"key_base64":');
    addBase64(out, key);
  }
  if (!isValueExact) {
    out.text(',"payload_base64":');
    addBase64(out, value);
  }
  if (!areHeadersExact) {
    out.text(',"headers_base64":');
    addHeaders(out, headers, addBase64);
  }
  out.text('}');
}

/** Adds a JSON string or null. Returns false if the bytes cannot be restored from it. */
type AddValue = (out: OutputBuffer, bytes: Buffer | null) => boolean;

const addText: AddValue = (out, bytes) => {
  if (bytes !== null) return out.jsonString(bytes);
  out.text('null');
  return true;
};

const addBase64: AddValue = (out, bytes) => {
  out.text(bytes === null ? 'null' : `"${bytes.toString('base64')}"`);
  return true;
};

/**
 * Adds a flat list of alternating names and values rather than an object, because a name may occur more than once.
 * Returns false if `addValue` does so for any value.
 */
function addHeaders(out: OutputBuffer, headers: Message['headers'], addValue: AddValue): boolean {
  let areExact = true;
  let before = '[';
  for (const { key, value } of headers) {
    out.text(before);
    addName(out, key);
    out.text(',');
    if (!addValue(out, value)) areExact = false;
    before = ',';
  }
  out.text(']');
  return areExact;
}

function addName(out: OutputBuffer, name: string): void {
  let json = names.get(name);
  if (json === undefined) {
    json = Buffer.from(`"${jsonEscaped(name)}"`);
    if (names.size < MAX_NAMES && name.length <= MAX_NAME_LENGTH) names.set(name, json);
  }
  out.bytes(json);
}
