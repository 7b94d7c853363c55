/** Runs the programs of examples/. On the cluster of `useCluster`, the group of a topic is called "of-TOPIC". */
import { ExampleProcess } from '../../../examples/demo/ExampleProcess';
import { cluster, zookeeper } from '../../support/cluster/useCluster';
import { BUSY_MS, waitFor, withDeadline } from '../../support/waitFor';

/** A default session may expire on a busy machine, and the example would then warn and repeat messages. */
export const LONG_SESSION = ['--property', 'zookeeper.session.timeout.ms=60000'];

/** Processes that the current test has started. */
export const running: ExampleProcess[] = [];

export function start(file: string, ...args: string[]): ExampleProcess {
  const example = new ExampleProcess(file, args, { PORT: '0' }); // kubernetes.ts listens on any free port
  running.push(example);
  return example;
}

/** Waits until the example has ended by itself. Only then are both of its outputs complete. */
export async function ended(example: ExampleProcess): Promise<number | NodeJS.Signals> {
  await until('the end of the example', () => example.hasExited);
  return example.exited;
}

/** Sends the signal and waits until the example ends, which must not take long. */
export function stopped(example: ExampleProcess, signal: NodeJS.Signals): Promise<number | NodeJS.Signals> {
  return withDeadline(example.end(signal), BUSY_MS, `end of the example after ${signal}`);
}

export async function until<T>(
  description: string,
  condition: () => T | Promise<T>,
): ReturnType<typeof waitFor<T>> {
  return waitFor(condition, {
    timeoutMs: 90_000,
    description,
    details: () => running.map(({ stdout, stderr }) => [...stdout, ...stderr].join('\n')).join('\n---\n'),
  });
}

export async function killAll(): Promise<void> {
  await Promise.all(running.splice(0).map((example) => example.end('SIGKILL')));
}

export function join(file: string, topic: string, ...more: string[]): ExampleProcess {
  const named = ['--zookeeper', cluster.zookeeperConnect, '--group', `of-${topic}`, '--topic', topic];
  return start(file, ...named, ...LONG_SESSION, ...more);
}

export async function storedOffset(topic: string, partition: number): Promise<string | undefined> {
  const node = await zookeeper.get(`/consumers/of-${topic}/offsets/${topic}/${partition}`);
  return node?.data?.toString();
}

/** Registrations, owner nodes and other ephemeral nodes of the group: none may be left. */
export async function leftBehind(topic: string): Promise<string[]> {
  return [
    ...(await zookeeper.children(`/consumers/of-${topic}/ids`)),
    ...(await zookeeper.children(`/consumers/of-${topic}/owners/${topic}`)),
    ...(await cluster.sessions()).flatMap(({ ephemerals }) => {
      return ephemerals.filter((path) => path.includes(`/consumers/of-${topic}/`));
    }),
  ];
}
