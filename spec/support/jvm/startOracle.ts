import path from 'node:path';

import { JvmCommands } from '../cluster/JvmCommands';
import { compileJava, kafkaJars } from '../cluster/kafkaJars';

const START_LIMIT_MS = 90_000;

export interface OracleOptions {
  /** The name by which error messages refer to the Java program, such as "The regexes of Java". */
  readonly what: string;
  /** The name of a Java class in this folder. Its `main` reads commands from stdin, line by line. */
  readonly mainClass: string;
  /** The Kafka release whose jars the program needs. Null if the JDK is enough. */
  readonly release: string | null;
  readonly args?: readonly string[];
}

/**
 * Starts a Java program that runs inputs through Kafka's or the JDK's own classes, so that specs can compare our
 * results with theirs.
 */
export async function startOracle({
  what,
  mainClass,
  release,
  args = [],
}: OracleOptions): Promise<JvmCommands> {
  const jars = release === null ? [] : await kafkaJars(release);
  const sources = ['../cluster/java/Responses.java', `${mainClass}.java`].map((name) =>
    path.join(__dirname, name),
  );
  const classes = await compileJava(`${mainClass}-${release ?? 'jdk'}`, sources, jars);
  const jvm = new JvmCommands(what, { classpath: [classes, ...jars], mainClass, args, flags: ['-Xmx96m'] });
  try {
    await jvm.started(START_LIMIT_MS);
    return jvm;
  } catch (error) {
    await jvm.end();
    throw error;
  }
}
