/** No known name is this long, and comparing a name of one megabyte would take long. */
const MAX_NAME = 100;

/** `Did you mean "…"?` for an unknown name; undefined if no known name is similar. */
export function didYouMean(name: string, known: readonly string[]): string | undefined {
  const nearest = nearestName(name, known);
  return nearest === undefined ? undefined : `Did you mean "${nearest}"?`;
}

/**
 * The known name that is probably meant: one with the same words in another order or spelling, or with a few typing
 * errors.
 */
export function nearestName<N extends string>(name: string, known: readonly N[]): N | undefined {
  return nameMatcher(known)(name);
}

/** {@link nearestName} for many names: the known ones are prepared only once. */
export function nameMatcher<N extends string>(known: readonly N[]): (name: string) => N | undefined {
  const prepared = known.map((name) => ({
    name,
    words: wordsOf(name),
    letters: lettersOf(name),
    lower: name.toLowerCase(),
  }));
  return (name) => {
    if (name.length > MAX_NAME) return undefined;
    const [words, letters, lower] = [wordsOf(name), lettersOf(name), name.toLowerCase()];
    const sameWords = prepared.find((other) => other.words === words || other.letters === letters);
    if (sameWords !== undefined) return sameWords.name;
    let nearest: N | undefined;
    let nearestDistance = Math.min(3, Math.floor(name.length / 4)) + 1;
    for (const other of prepared) {
      while (nearestDistance > 0 && isWithin(nearestDistance - 1, lower, other.lower)) {
        nearest = other.name;
        nearestDistance--;
      }
    }
    return nearest;
  };
}

function wordsOf(name: string): string {
  return name
    .replace(/([a-z])([A-Z])/g, '$1.$2')
    .toLowerCase()
    .split(/[^a-z0-9]+/)
    .sort()
    .join('.');
}

function lettersOf(name: string): string {
  return name.toLowerCase().replace(/[^a-z0-9]/g, '');
}

/** Whether this many insertions, deletions, replacements and swapped neighbours turn `a` from `i` on into `b` from `j` on. */
function isWithin(errors: number, a: string, b: string, i = 0, j = 0): boolean {
  if (Math.abs(a.length - i - (b.length - j)) > errors) return false;
  while (i < a.length && a[i] === b[j]) {
    i++;
    j++;
  }
  if (i === a.length || j === b.length) return true;
  if (errors === 0) return false;
  return (
    isWithin(errors - 1, a, b, i + 1, j + 1) ||
    isWithin(errors - 1, a, b, i + 1, j) ||
    isWithin(errors - 1, a, b, i, j + 1) ||
    (a[i] === b[j + 1] && a[i + 1] === b[j] && isWithin(errors - 1, a, b, i + 2, j + 2))
  );
}
