/** Characters that move the cursor, start a terminal command, or change the direction of the text. */
const CONTROLS = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu;

/**
 * Replaces control characters with `\uXXXX` escapes. If the text is a single line of JSON, it remains equivalent JSON.
 */
export function printable(text: string): string {
  return text.replace(CONTROLS, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
