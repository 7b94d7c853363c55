import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';

import { compileJava, kafkaJars } from '../spec/support/cluster/kafkaJars';

export const ROOT = path.resolve(__dirname, '..');
/** The compiled clients. The package itself is in build/lib, built as for publication. */
export const CLIENTS_FOLDER = path.join(__dirname, 'build', 'bench', 'clients');

const JAVA_FOLDER = path.join(__dirname, 'java');
/**
 * The programs that a release cannot compile: `poll(Duration)` exists since Kafka 2.0, and `poll(long)` until 3.9. Only
 * 1.1.1 has both the Scala connector and Jackson.
 */
const LEFT_OUT: Readonly<Record<string, readonly string[]>> = {
  '0.10.2.2': ['Group.java', 'HeaderLoader.java', 'ScalaClient.java'],
  '1.1.1': ['Group.java'],
  '3.9.1': ['ScalaClient.java'],
  '4.4.0': ['ConsumerClient.java', 'Member.java', 'ScalaClient.java'],
};
const TSC = path.join(ROOT, 'node_modules', '@typescript', 'native', 'bin', 'tsc');

const run = promisify(execFile);

/**
 * Compiles the package and the clients with the settings of `npm run build`, so that nothing is compiled during a
 * measurement.
 */
export async function buildClients(): Promise<void> {
  try {
    await run(process.execPath, [TSC, '-p', path.join(__dirname, 'tsconfig.build.json'), '--noCheck'], {
      cwd: ROOT,
    });
    await run(process.execPath, ['etc/bundleEntry.js', 'bench/build/lib'], { cwd: ROOT });
  } catch (error) {
    throw new Error(`the build failed:\n${(error as { stdout?: string }).stdout ?? ''}`, { cause: error });
  }
}

/** Class path for the Java producer and consumer of this release. */
export async function javaClasspath(kafka: string): Promise<string> {
  const jars = await kafkaJars(kafka);
  const sources = readdirSync(JAVA_FOLDER).filter(
    (name) => name.endsWith('.java') && LEFT_OUT[kafka]?.includes(name) !== true,
  );
  const files = sources.sort().map((name) => path.join(JAVA_FOLDER, name));
  return [await compileJava(`bench-${kafka}`, files, jars), ...jars].join(path.delimiter);
}
