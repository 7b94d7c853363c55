/** The parts of kafka-node 2.6.1 that the specs use. It has no types of its own. */
declare module 'kafka-node-2' {
  import { EventEmitter } from 'node:events';

  export class Client extends EventEmitter {
    constructor(zookeeperConnect: string);
  }

  export class HighLevelConsumer extends EventEmitter {
    constructor(
      client: Client,
      topics: { topic: string }[],
      options: { groupId: string; id: string; autoCommitIntervalMs: number },
    );
    close(commit: boolean, callback: (error?: Error | null) => void): void;
  }
}
