/** Replaces a text in a file of lib/ that must occur there exactly once. */
export interface Edit {
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

/** The test that must fail. */
export interface NamedSpec {
  /** Path below spec/. */
  readonly file: string;
  /** Full name: the titles of the describe blocks and of the test, joined by blanks. */
  readonly test: string;
}

/** A fault that somebody could introduce, and the test that notices it. */
export interface Mutation {
  /** What the code does wrong with this fault. */
  readonly fault: string;
  readonly edits: readonly Edit[];
  readonly spec: NamedSpec;
}

/** How often a text contains another. */
export function timesIn(text: string, part: string): number {
  return text.split(part).length - 1;
}

/** Applies the edit. Throws if the text to replace does not occur exactly once. */
export function edited(text: string, { file, find, replace }: Edit): string {
  const times = timesIn(text, find);
  if (times !== 1) throw new Error(`${file} contains this ${times} times instead of once:\n${find}`);
  return text.replace(find, () => replace);
}
