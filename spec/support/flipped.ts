/** Returns a copy of `bytes` with one bit flipped where `text` first occurs, or `bytes` itself if `text` is absent. */
export function flipped(bytes: Buffer, text: string): Buffer {
  const at = bytes.indexOf(text);
  if (at < 0) return bytes;
  const copy = Buffer.from(bytes);
  copy.writeUInt8(copy.readUInt8(at) ^ 1, at);
  return copy;
}
