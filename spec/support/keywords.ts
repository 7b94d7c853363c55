/**
 * Builds a regex that checks an error or log message for a few key words, so that specs survive a rewording of the
 * rest. In a pattern such as `group.id … missing`, ` … ` stands for any text. Numbers must match in full: `line 1` does
 * not match "line 12".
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

/**
 * Returns a Jest matcher for a string that matches `keywords(pattern)`, for use inside `toEqual` or `toMatchObject`.
 */
export function withKeywords(pattern: string): string {
  return expect.stringMatching(keywords(pattern)) as string;
}
