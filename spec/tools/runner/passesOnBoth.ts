/** The option in a call, but not its type in startCluster.ts. */
const ON_BOTH = /(?<!readonly )\bon: 'both'/;
const COMMENT_LINE = /^ *(\/\/|\/?\*).*$/gm;
/** Prettier indents all that is inside a declaration, so only those of the top level start a line. */
const DECLARATION = /^(?:export )?(?:abstract |async )?(?:class|const|function\*?|let) (\w+)/m;

/**
 * Whether the source of a spec passes `on: 'both'` to `startCluster`, itself or through the functions and constants that
 * it uses. It is not enough that one of its helpers could, because specs also import other things from those files.
 */
export function passesOnBoth(spec: string, helpers: readonly string[]): boolean {
  const declarations = helpers.flatMap(declarationsIn);
  const signs = new Set([ON_BOTH.source]);
  for (const sign of signs) {
    const pattern = new RegExp(sign);
    if (pattern.test(spec.replace(COMMENT_LINE, ''))) return true;
    for (const { name, code } of declarations) if (pattern.test(code)) signs.add(`\\b${name}\\b`);
  }
  return false;
}

function declarationsIn(source: string): { name: string; code: string }[] {
  // After the imports, names and their code alternate.
  const [, ...parts] = source.replace(COMMENT_LINE, '').split(DECLARATION);
  return parts.flatMap((name, at) => (at % 2 === 0 ? [{ name, code: parts[at + 1] ?? '' }] : []));
}
