const WIDE = /[\p{Ideographic}\p{Emoji_Presentation}\u3000-\u30ff\uac00-\ud7a3\uff01-\uff60]/gu;
const ELLIPSIS = '...';

/** How many columns of a terminal the text takes. */
export function textWidth(text: string): number {
  if (/^[ -~]*$/.test(text)) return text.length;
  return text
    .replace(/\p{Mn}/gu, '')
    .replace(WIDE, '..')
    .replace(/./gu, '.').length;
}

/** Wraps text at spaces. A word that is longer than `width` is not split, so that it can still be copied. */
export function wrapped(text: string, width: number): string[] {
  if (textWidth(text) <= width) return [text];
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const last = lines.at(-1);
    if (last !== undefined && textWidth(`${last} ${word}`) <= width)
      lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(word);
  }
  return lines;
}

/**
 * Shortens text to `width` by replacing its middle with an ellipsis. Both ends are kept, because that is where similar
 * ids differ.
 */
export function shortened(text: string, width: number): string {
  if (textWidth(text) <= width) return text;
  const chars = Array.from(text);
  for (let kept = width - ELLIPSIS.length; ; kept -= 1) {
    const half = Math.floor(kept / 2);
    const short = [...chars.slice(0, kept - half), ELLIPSIS, ...chars.slice(chars.length - half)].join('');
    if (textWidth(short) <= width) return short;
  }
}
