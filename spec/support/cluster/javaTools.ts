import { execFile } from 'node:child_process';
import { accessSync, constants, statSync } from 'node:fs';
import path from 'node:path';

const TOOLS = ['java', 'javac', 'keytool', 'mvn'] as const;
export type JavaTool = (typeof TOOLS)[number];

const NEEDED_FOR: Record<JavaTool, string> = {
  java: 'Real clusters run in a Java virtual machine',
  javac: 'The main class of real clusters is compiled by a JDK',
  keytool: 'The certificates of real clusters are made by a JDK',
  mvn: 'The jars of Kafka and ZooKeeper are resolved by Maven',
};

/**
 * Looks for a tool in JAVA_HOME and PATH, and returns its path. If it is missing, throws an error that says what to
 * install.
 */
export function findJavaTool(tool: JavaTool, env: NodeJS.ProcessEnv = process.env): string {
  const javaHome = env['JAVA_HOME'];
  const folders = pathOf(env);
  if (javaHome !== undefined && javaHome !== '' && tool !== 'mvn')
    folders.unshift(path.join(javaHome, 'bin'));
  const found = folders.map((folder) => path.join(folder, tool)).find(isExecutable);
  if (found !== undefined) return found;
  const home =
    tool === 'mvn' ? '' : javaHome ? `, nor in JAVA_HOME (${javaHome})` : ', and JAVA_HOME is not set';
  throw new Error(
    `${NEEDED_FOR[tool]}, but "${tool}" is not in PATH${home}. ` +
      `Install a JDK (11 or later) and Maven, e.g. "apt-get install openjdk-17-jdk-headless maven"` +
      (tool === 'mvn' ? '.' : ', or set JAVA_HOME to the folder of a JDK.'),
  );
}

/** Returns a message that says which Java tool is missing and what to install, or null if real clusters can run. */
export function whatJavaLacks(env: NodeJS.ProcessEnv = process.env): string | null {
  try {
    for (const tool of TOOLS) findJavaTool(tool, env);
    return null;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

export function isInPath(program: string, env: NodeJS.ProcessEnv = process.env): boolean {
  return findInPath(program, env) !== undefined;
}

export function findInPath(program: string, env: NodeJS.ProcessEnv = process.env): string | undefined {
  return pathOf(env)
    .map((folder) => path.join(folder, program))
    .find(isExecutable);
}

function pathOf(env: NodeJS.ProcessEnv): string[] {
  return (env['PATH'] ?? '').split(path.delimiter).filter((folder) => folder !== '');
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return statSync(file).isFile();
  } catch {
    return false;
  }
}

/**
 * Runs a JDK tool or Maven to completion. If the tool fails, rejects with an error that contains its output. The tool
 * is killed if this Node.js process exits first.
 */
export async function runJavaTool(tool: JavaTool, args: readonly string[], timeoutMs: number): Promise<void> {
  const file = findJavaTool(tool);
  let stop = (): void => undefined;
  try {
    await new Promise<void>((resolve, reject) => {
      const options = { timeout: timeoutMs, maxBuffer: 64 << 20 };
      const child = execFile(file, args, options, (error, stdout, stderr) => {
        if (error === null) resolve();
        else
          reject(
            new Error(`"${tool}" failed (${String(error.code ?? error.signal)}):\n${stdout}${stderr}`.trim()),
          );
      });
      stop = () => void child.kill();
      process.once('exit', stop);
    });
  } finally {
    process.off('exit', stop);
  }
}
