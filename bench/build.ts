import { execFile } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';

import { compileJava, kafkaJars } from '../spec/support/cluster/kafkaJars';

export const ROOT = path.resolve(__dirname, '..');
export const BUILD = path.join(__dirname, 'build');
/**
 * The folder with the compiled benchmark clients. They load this package from build/lib, which is built the same way as
 * a published release.
 */
export const CLIENTS_FOLDER = path.join(BUILD, 'bench', 'clients');

const JAVA_FOLDER = path.join(__dirname, 'java');
/**
 * For each Kafka release, the files in java/ that do not compile against it. Group.java needs `poll(Duration)`, which
 * was added in Kafka 2.0. ConsumerClient.java and Member.java need `poll(long)`, which was removed after 3.9.
 * HeaderLoader.java needs message headers. ScalaClient.java needs both the Scala connector and Jackson, which of these
 * releases only 1.1.1 has.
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
 * Compiles this package and the benchmark clients with the settings of `npm run build`, so that nothing is compiled
 * during a measurement.
 */
export async function buildClients(): Promise<void> {
  await compile(ROOT, 'bench/tsconfig.build.json', 'bench/build/lib');
}

/** Compiles a TypeScript project in `root`, and then bundles the compiler's output in `libFolder`. */
export async function compile(root: string, project: string, libFolder: string): Promise<void> {
  const bundler = path.join(root, 'etc', 'bundleEntry.js');
  try {
    await run(process.execPath, [TSC, '-p', project, '--noCheck'], { cwd: root });
    // `root` may hold an old commit of this repository, from before the bundler script was added.
    if (existsSync(bundler)) await run(process.execPath, [bundler, libFolder], { cwd: root });
  } catch (error) {
    throw new Error(`the build failed:\n${(error as { stdout?: string }).stdout ?? ''}`, { cause: error });
  }
}

/** Compiles the programs in java/ against the Kafka release `kafka`, and returns the class path for running them. */
export async function javaClasspath(kafka: string): Promise<string> {
  const jars = await kafkaJars(kafka);
  const sources = readdirSync(JAVA_FOLDER).filter(
    (name) => name.endsWith('.java') && LEFT_OUT[kafka]?.includes(name) !== true,
  );
  const files = sources.sort().map((name) => path.join(JAVA_FOLDER, name));
  return [await compileJava(`bench-${kafka}`, files, jars), ...jars].join(path.delimiter);
}
