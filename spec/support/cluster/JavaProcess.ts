import path from 'node:path';
import { pathToFileURL } from 'node:url';

import { LineProcess, type LineProcessOptions } from '../LineProcess';
import { findJavaTool } from './javaTools';

/**
 * Flags for every `JavaProcess`, including those that run brokers. They make a JVM use little memory and start
 * quickly, because specs run several JVMs at once.
 */
const JVM_FLAGS = [
  ...['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-XX:-UsePerfData', '-Xss256k', '-Xms16m'],
  ...['-Djava.net.preferIPv4Stack=true', '-Djava.awt.headless=true'],
  `-Dlog4j.configuration=${pathToFileURL(path.join(__dirname, 'java', 'log4j.properties')).href}`,
];

export interface JavaProcessOptions extends Pick<LineProcessOptions, 'namespace' | 'onLine'> {
  readonly classpath: readonly string[];
  readonly mainClass: string;
  readonly args: readonly string[];
  readonly flags?: readonly string[];
}

/** A JVM whose main class exits when its stdin ends. */
export class JavaProcess extends LineProcess {
  constructor({ classpath, mainClass, args, flags = [], namespace, onLine }: JavaProcessOptions) {
    super({
      command: findJavaTool('java'),
      args: [...JVM_FLAGS, ...flags, '-cp', classpath.join(path.delimiter), mainClass, ...args],
      namespace,
      onLine,
    });
  }
}
