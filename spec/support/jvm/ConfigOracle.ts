import type { JvmCommands } from '../cluster/JvmCommands';
import { startOracle } from './startOracle';

const LIMIT_MS = 90_000;

/**
 * The values that the JVM has parsed from a properties file, by name. If the JVM rejects the file, `refused` holds the
 * text of the exception.
 */
export type JvmResponse = ReadonlyMap<string, string> | { readonly refused: string };

/** Parses properties files in a JVM, using java.util.Properties and the Scala ConsumerConfig of a Kafka release. */
export class ConfigOracle implements AsyncDisposable {
  readonly #jvm: JvmCommands;

  private constructor(jvm: JvmCommands) {
    this.#jvm = jvm;
  }

  static async start(release: string): Promise<ConfigOracle> {
    const what = `The ConsumerConfig of ${release}`;
    return new ConfigOracle(await startOracle({ what, mainClass: 'ConfigOracle', release }));
  }

  /** Parses `bytes` as a properties file with java.util.Properties, and returns the properties by name. */
  load(bytes: Buffer): Promise<JvmResponse> {
    return this.#ask('load', bytes);
  }

  /** Parses `bytes` as a properties file, builds a ConsumerConfig from it, and returns its values by getter name. */
  config(bytes: Buffer): Promise<JvmResponse> {
    return this.#ask('config', bytes);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#jvm.end();
  }

  async #ask(command: 'load' | 'config', bytes: Buffer): Promise<JvmResponse> {
    const items = await this.#jvm.command(`${command} ${bytes.toString('base64')}`, LIMIT_MS);
    const fields = items.map((item) => item.split(' '));
    const refused = fields.find(([, value]) => value === undefined);
    if (refused !== undefined) return { refused: textOf(refused[0]) };
    return new Map(fields.map(([name, value]) => [textOf(name), textOf(value)]));
  }
}

function textOf(base64 = ''): string {
  return Buffer.from(base64, 'base64').toString('utf8');
}
