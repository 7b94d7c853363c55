/**
 * Builds a regex that matches only the key words of a message, so that rewording the message does not break specs. In a
 * pattern such as `group.id … missing`, ` … ` stands for any text. Numbers must match in full: `line 1` does not match
 * "line 12".
 */
export function keywords(pattern: string): RegExp {
  const parts = pattern.split(' … ').map((part) =>
    part
      .replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')
      .replace(/^\d/, '(?<!\\d)$&')
      .replace(/\d$/, '$&(?!\\d)'),
  );
  return new RegExp(parts.join('.*'), 's');
}

/** Wraps `keywords` in a matcher for use inside `toEqual` or `toMatchObject`. */
export function withKeywords(pattern: string): string {
  return expect.stringMatching(keywords(pattern)) as string;
}
