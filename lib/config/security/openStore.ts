import { javaTrim } from '../../common/javaString';
import { StoreFault, WrongPassword, type JavaStore } from '../../security/stores/javaStore';
import { readJks } from '../../security/stores/jks';
import { readPkcs12 } from '../../security/stores/pkcs12';
import { addFault, isRefused, type SecurityInput } from './securityInput';
import { addFileFault, type StoreFile } from './storeFile';

/** Opens a JKS or PKCS12 file with the password from the settings; undefined if a fault was reported. */
export function openStore(input: SecurityInput, file: StoreFile): JavaStore | undefined {
  const name = `ssl.${file.role}.password` as const;
  if (isRefused(input, name)) return undefined;
  const password = input.valueOf(name);
  const hint = input.hintFor(name);
  // With its password under a misspelt name, the file must not be read unverified.
  const passwords = password === undefined && hint === '' ? [undefined] : spellingsOf(password);
  const read = file.kind === 'JKS' ? readJks : readPkcs12;
  const store = tryPasswords(input, file, passwords, (one) => read(file.content, one));
  if (store !== 'locked') return store;
  if (password === undefined) addFault(input, name, `is missing${hint}`, `the password of ${file.path}`);
  else
    addFault(
      input,
      name,
      `does not open ${file.path}: it is wrong, or the file is damaged`,
      'the password of that file',
    );
  return undefined;
}

/** A password as it is, and without spaces around it, which is how the Java clients read it. */
export function spellingsOf(password: string | undefined): string[] {
  return password === undefined ? [] : [...new Set([password, javaTrim(password)])];
}

/** What the first right password opens; undefined if a fault of the file was reported. */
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
      if (!(error instanceof StoreFault)) throw error;
      addFileFault(input, file, error.message);
      return undefined;
    }
  }
  return 'locked';
}
