import { errorCode, errorText } from '../common/errorText';

const READ_PROBLEMS: ReadonlyMap<unknown, string> = new Map([
  ['ENOENT', 'the file does not exist'],
  ['ENOTDIR', 'the file does not exist'],
  ['EISDIR', 'it is a directory'],
  ['ENAMETOOLONG', 'its name is too long'],
  ['EACCES', 'permission denied'],
]);

/** Describes why a file cannot be read, in words that can follow "cannot read …:". */
export function readProblem(error: unknown): string {
  return READ_PROBLEMS.get(errorCode(error)) ?? errorText(error);
}
