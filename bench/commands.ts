import path from 'node:path';

import { findJavaTool } from '../spec/support/cluster/javaTools';
import { CLIENTS_FOLDER } from './build';

export type Command = [command: string, args: string[]];

/** The command that runs a file of clients/. */
export function nodeCommand(
  program: string,
  job: object,
  node = process.execPath,
  folder = CLIENTS_FOLDER,
): Command {
  return [node, [path.join(folder, `${program}.js`), JSON.stringify(job)]];
}

/** The command that runs a class of java/. */
export function javaCommand(
  classpath: string,
  mainClass: string,
  args: readonly (string | number)[],
): Command {
  return [findJavaTool('java'), ['-cp', classpath, mainClass, ...args.map(String)]];
}
