/** A replacement in a file of lib/. The text `find` must occur exactly once in that file. */
export interface Edit {
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

/** Identifies the test that must fail when a mutation is applied to the code. */
export interface NamedSpec {
  /** The path of the spec file, relative to spec/. */
  readonly file: string;
  /** The test's full name: the titles of its describe blocks and its own title, joined by spaces. */
  readonly test: string;
}

/** A fault that somebody could introduce, and the test that notices it. */
export interface Mutation {
  /** What the code does wrong with this fault. */
  readonly fault: string;
  readonly edits: readonly Edit[];
  readonly spec: NamedSpec;
}

/** Counts the occurrences of `part` in `text`. */
export function timesIn(text: string, part: string): number {
  return text.split(part).length - 1;
}

/** Applies the edit. Throws if the text to replace does not occur exactly once. */
export function edited(text: string, { file, find, replace }: Edit): string {
  const times = timesIn(text, find);
  if (times !== 1) throw new Error(`${file} contains this ${times} times instead of once:\n${find}`);
  return text.replace(find, () => replace);
}
