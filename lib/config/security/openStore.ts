import { javaTrim } from '../../common/javaString';
import { StoreError, WrongPassword, type JavaStore } from '../../security/stores/javaStore';
import { readJks } from '../../security/stores/jks';
import { readPkcs12 } from '../../security/stores/pkcs12';
import { addProblem, isRefused, type SecurityInput } from './securityInput';
import { addFileProblem, type StoreFile } from './storeFile';

/** Opens a JKS or PKCS12 file with the password from the settings; undefined if a problem was reported. */
export function openStore(input: SecurityInput, file: StoreFile): JavaStore | undefined {
  const name = `ssl.${file.role}.password` as const;
  if (isRefused(input, name)) return undefined;
  const password = input.valueOf(name);
  const hint = input.hintFor(name);
  // A store can be opened without its password, but its integrity is then not checked. Do that only if the user really
  // gave no password. A non-empty `hint` means that an unknown property looks like a misspelt password setting, and
  // such a typo must not silently disable the check.
  const passwords = password === undefined && hint === '' ? [undefined] : passwordVariants(password);
  const read = file.kind === 'JKS' ? readJks : readPkcs12;
  const store = tryPasswords(input, file, passwords, (one) => read(file.content, one));
  if (store !== 'locked') return store;
  if (password === undefined) addProblem(input, name, `is missing${hint}`, `the password of ${file.path}`);
  else
    addProblem(
      input,
      name,
      `does not open ${file.path}: it is wrong, or the file is damaged`,
      'the password of that file',
    );
  return undefined;
}

/**
 * Returns the passwords to try: first the exact text, and then the trimmed text, because the Java clients trim
 * passwords.
 */
export function passwordVariants(password: string | undefined): string[] {
  return password === undefined ? [] : [...new Set([password, javaTrim(password)])];
}

/**
 * Returns the result of `open` for the first password that works, or `'locked'` if none does. Returns undefined if a
 * problem with the file itself was reported.
 */
export function tryPasswords<P, T extends object>(
  input: SecurityInput,
  file: StoreFile,
  passwords: Iterable<P>,
  open: (password: P) => T,
): T | 'locked' | undefined {
  for (const password of passwords) {
    try {
      return open(password);
    } catch (error) {
      if (error instanceof WrongPassword) continue;
      if (!(error instanceof StoreError)) throw error;
      addFileProblem(input, file, error.message);
      return undefined;
    }
  }
  return 'locked';
}
