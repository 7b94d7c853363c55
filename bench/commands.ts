import path from 'node:path';

import { findJavaTool } from '../spec/support/cluster/javaTools';
import { CLIENTS_FOLDER } from './build';

export type Command = [command: string, args: string[]];

/** Returns the command that runs `program`, a compiled script from bench/clients/, with `job` as its JSON argument. */
export function nodeCommand(
  program: string,
  job: object,
  node = process.execPath,
  folder = CLIENTS_FOLDER,
): Command {
  return [node, [path.join(folder, `${program}.js`), JSON.stringify(job)]];
}

/** Returns the command that runs `mainClass`, one of the Java programs in bench/java/. */
export function javaCommand(
  classpath: string,
  mainClass: string,
  args: readonly (string | number)[],
): Command {
  return [findJavaTool('java'), ['-cp', classpath, mainClass, ...args.map(String)]];
}
