/**
 * No suggestion is computed for a name longer than this. No valid name is that long, and comparing huge names is slow.
 */
const MAX_NAME = 100;

/**
 * Returns `Did you mean "…"?` with the known name that is closest to `name`, or undefined if no known name is similar.
 */
export function didYouMean(name: string, known: readonly string[]): string | undefined {
  const nearest = nearestName(name, known);
  return nearest === undefined ? undefined : `Did you mean "${nearest}"?`;
}

/**
 * Returns the known name that the user probably meant, or undefined. A name matches if it has the same words in another
 * order or style, or differs only by a few typos.
 */
export function nearestName<N extends string>(name: string, known: readonly N[]): N | undefined {
  return nameMatcher(known)(name);
}

/**
 * Returns a function that works like {@link nearestName}. It is faster for many names, because `known` is preprocessed
 * once.
 */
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

/**
 * Returns true if `a.slice(i)` can be turned into `b.slice(j)` with at most `errors` edits. An edit inserts, deletes or
 * replaces a character, or swaps two adjacent characters.
 */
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
