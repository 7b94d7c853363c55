const EXCERPT_CHARS = 80;
/** The longest path that Linux accepts. */
const MAX_PATH_CHARS = 4_096;

/** Quotes, escapes and shortens an untrusted string, so that it can be included in an error or log message. */
export function excerpt(text: string): string {
  if (text.length <= EXCERPT_CHARS) return quoted(text);
  return `${quoted(text.slice(0, EXCERPT_CHARS))}... (${text.length} characters)`;
}

/**
 * Quotes a path in full, because its end names the file. The content of a file, passed instead of its path, is still
 * shortened: it may hold passwords.
 */
export function quotedPath(path: string): string {
  return path.length > MAX_PATH_CHARS || path.includes('\n') ? excerpt(path) : quoted(path);
}

/**
 * Quotes a string as JSON. It also escapes U+007F to U+009F and the Unicode line separators, which JSON leaves as they
 * are, but which terminals and log viewers interpret.
 */
function quoted(text: string): string {
  return JSON.stringify(text).replace(
    /[\u007f-\u009f\u2028\u2029]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
