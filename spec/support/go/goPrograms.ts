/**
 * Runs the Go clients Sarama and franz-go, and franz-go's fake cluster kfake. They are downloaded and built on first
 * use.
 */
import { readdirSync } from 'node:fs';
import path from 'node:path';

import type { Delivered } from '../checker/deliveries';
import { runCommand } from '../clients/runCommand';
import { buildOnce } from '../cluster/buildOnce';
import { CACHE, hashFiles } from '../cluster/kafkaJars';
import type { BasicCluster } from '../cluster/TestCluster';
import type { Member } from '../group/Member';
import type { TestGroup } from '../group/TestGroup';
import { LineProcess } from '../LineProcess';
import { waitFor } from '../waitFor';

const BUILD_LIMIT_MS = 500_000;
const LEAVE_LIMIT_MS = 60_000;

export type GoClient = 'sarama' | 'franz-go';

async function program(): Promise<string> {
  const sources = readdirSync(__dirname).filter((name) => !name.endsWith('.ts'));
  const stamp = hashFiles(sources.map((name) => path.join(__dirname, name)));
  const folder = await buildOnce(path.join(CACHE, 'go', stamp), async (output) => {
    const args = ['build', '-C', __dirname, '-buildvcs=false', '-o', path.join(output, 'program')];
    await runCommand('go', args, { timeoutMs: BUILD_LIMIT_MS });
  });
  return path.join(folder, 'program');
}

/** Starts Sarama or franz-go as a member of a group that a Kafka coordinator manages. Its client id is `client`. */
export async function joinGo(group: TestGroup, client: GoClient, strategy: string): Promise<Member> {
  const { name, topic, bootstrapServers } = group;
  const messages: Delivered[] = [];
  const errors: string[] = [];
  const owned = new Set<string>();
  const child = new LineProcess({
    command: await program(),
    args: [client, bootstrapServers, name, topic, client, strategy],
    onLine: (line) => {
      const [kind, partition, offset, value] = line.split(' ');
      if (kind === 'message')
        messages.push({ topic, partition: Number(partition), offset: Number(offset), value });
      if (kind === 'assigned') owned.add(`${topic}/${partition}`);
      if (kind === 'revoked') owned.delete(`${topic}/${partition}`);
      if (kind === 'error') errors.push(line);
      return kind === 'message';
    },
  });
  return group.add({
    consumerId: client,
    messages,
    errors,
    get owned() {
      return [...owned];
    },
    get log() {
      return `${client} owns ${[...owned].join(' ')}, has ${messages.length} messages. ${child.logTail()}`;
    },
    stop: () => child.stop(LEAVE_LIMIT_MS),
    [Symbol.asyncDispose]: () => child.kill(),
  });
}

/** Starts a kfake cluster with two brokers. It does not support `addPartitions`. */
export async function startKfake(): Promise<BasicCluster> {
  const lines: string[] = [];
  const child = new LineProcess({
    command: await program(),
    args: ['kfake'],
    onLine: (line) => lines.push(line) > 0,
  });
  const details = (): string => child.logTail();
  const addresses = await waitFor(() => lines[0], { description: 'the addresses of kfake', details });
  return {
    kafka: '4.0.0',
    brokers: addresses.split(',').map((address, id) => {
      const { hostname, port } = new URL(`tcp://${address}`);
      return { id, host: hostname, port: Number(port) };
    }),
    createTopic: async (topic, options) => {
      child.writeLine(`${topic} ${options?.partitions ?? 1}`);
      await waitFor(() => lines.includes(topic), { description: `topic ${topic}`, details });
    },
    addPartitions: () => Promise.reject(new Error('not supported')),
    stop: () => child.stop(),
  };
}
