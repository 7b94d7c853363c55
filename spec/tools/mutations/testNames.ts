import ts from 'typescript';

/** The name of a called function: `it` for `it(…)`, `it.each` for `it.each(…)(…)`. */
function calleeOf(called: ts.Expression): string {
  if (ts.isIdentifier(called)) return called.text;
  if (ts.isPropertyAccessExpression(called)) return `${calleeOf(called.expression)}.${called.name.text}`;
  if (ts.isCallExpression(called)) return calleeOf(called.expression);
  return '';
}

/**
 * Returns the full name of each test in a spec file: the titles of the enclosing describe blocks, followed by the
 * test's title. Placeholders of `it.each` and `describe.each` (`%s`, `$name`) are not expanded. Skipped tests are
 * omitted.
 */
export function testNamesIn(text: string): string[] {
  const names: string[] = [];
  const walk = (node: ts.Node, titles: readonly string[]): void => {
    let inside = titles;
    if (ts.isCallExpression(node)) {
      const [title] = node.arguments;
      const callee = calleeOf(node.expression);
      if (title !== undefined && ts.isStringLiteralLike(title)) {
        if (/^describe(\.each)?$/.test(callee)) inside = [...titles, title.text];
        if (/^(it|test)(\.concurrent)?(\.each)?$/.test(callee)) names.push([...titles, title.text].join(' '));
      }
    }
    ts.forEachChild(node, (child) => walk(child, inside));
  };
  walk(ts.createSourceFile('a.spec.ts', text, ts.ScriptTarget.Latest), []);
  return names;
}
