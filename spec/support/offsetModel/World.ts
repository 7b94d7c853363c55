import { Readable } from 'node:stream';

import type { Started } from '../cluster/startCluster';
import type { Draw } from '../Draw';
import { zkconsumer } from '../zkconsumer';
import type { OffsetsFile } from './Change';
import { Group, STORES, type GroupKind, type Store } from './Group';
import type { Log } from './Log';
import type { Case } from './rule';
import { Topics } from './Topics';

/** A cluster, the model of its topics and groups, and what has happened to them. */
export class World {
  readonly cluster: Started;
  readonly draw: Draw;
  readonly topics: Topics;
  readonly groups: Group[] = [];
  readonly files: OffsetsFile[] = [];
  /** One line for each thing that has happened. */
  readonly history: string[] = [];
  /** The cases of the rule that have decided a command. */
  readonly reached = new Set<Case>();

  constructor(cluster: Started, draw: Draw) {
    this.cluster = cluster;
    this.draw = draw;
    this.topics = new Topics(cluster);
  }

  newGroup(kind: GroupKind): Group {
    const group = new Group(`g${this.groups.length + 1}`, kind, {
      hasTopicIds: this.cluster.kafka !== '1.1',
    });
    this.groups.push(group);
    this.history.push(`${group.name} is a new group (${kind})`);
    return group;
  }

  /** Runs `zkconsumer` for a group. Throws if a command that failed, or that lacks `--execute`, has changed an offset. */
  async run(group: Group, line: string, file?: OffsetsFile): ReturnType<typeof zkconsumer> {
    const { bootstrapServers, zookeeperConnect } = this.cluster;
    const where = `-b ${bootstrapServers}${group.needsZookeeper ? ` --zookeeper ${zookeeperConnect}` : ''}`;
    const before = this.#storedBy(group);
    const stdin = Readable.from([Buffer.from(file?.text ?? '')]);
    const result = await zkconsumer(`${line} --group ${group.name} ${where}`, { stdin });
    this.history.push(`${group.name}: ${line}${file ? ` < ${file.name}` : ''} exits with ${result.code}`);
    if (result.code !== 0) this.history.push(result.stderr.trim().replace(/^/gm, '  | '));
    const mayChange = result.code === 0 && (line.includes('--execute') || line.startsWith('migrate'));
    if (!mayChange && this.#storedBy(group) !== before) throw new Error('The command has changed offsets');
    return result;
  }

  /** Like `run`, but throws if the command fails. Returns its output. */
  async succeed(group: Group, line: string): Promise<string> {
    const { code, stdout } = await this.run(group, line);
    if (code !== 0) throw new Error('The command must succeed');
    return stdout;
  }

  #storedOffset({ name }: Group, store: Store, log: Log): number | undefined {
    if (store === 'kafka')
      return this.cluster.committedOffsets(name).get(log.topic)?.get(log.partition)?.offset;
    const path = `/consumers/${name}/offsets/${log.name}`;
    const text = this.cluster.znodes(path).get(path);
    return text === undefined ? undefined : Number(text);
  }

  #storedBy(group: Group): string {
    return STORES.flatMap((store) =>
      this.topics.logs.map((log) => this.#storedOffset(group, store, log)),
    ).join();
  }
}
