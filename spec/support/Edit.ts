/** A replacement in a file of lib/, which plants a defect for the schedules or the fuzzer to find. */
export interface Edit {
  readonly file: string;
  /** A text that must occur exactly once in the file. */
  readonly find: string;
  readonly replace: string;
}

/** Applies the edit. Throws if the text to replace does not occur exactly once. */
export function edited(text: string, { file, find, replace }: Edit): string {
  const times = text.split(find).length - 1;
  if (times !== 1) throw new Error(`${file} contains this ${times} times instead of once:\n${find}`);
  return text.replace(find, () => replace);
}
