/**
 * Matches a message by its key words, so that it can be reworded. In `group.id … missing`, each ` … ` stands for any
 * text. A number matches only a whole one: `line 1` does not match "line 12".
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
