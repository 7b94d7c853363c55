/* Minimal types for the packages that the benchmark uses but that are not installed in the repository's root. */

declare module 'kafkajs-snappy' {
  const codec: () => unknown;
  export default codec;
}

declare module '@platformatic/kafka' {
  import type { Readable } from 'node:stream';

  export function jsonDeserializer(bytes: Buffer): unknown;

  export class Consumer {
    constructor(options: {
      clientId: string;
      groupId: string;
      bootstrapBrokers: string[];
      deserializers?: { value: (bytes: Buffer) => unknown };
    });
    consume(options: { topics: string[]; mode: 'earliest' }): Promise<Readable>;
  }
}

declare module '@confluentinc/kafka-javascript' {
  interface Consumer {
    connect(): Promise<void>;
    subscribe(options: { topics: string[] }): Promise<void>;
    run(options: {
      eachBatch: (given: { batch: { messages: { value: Buffer | null }[] } }) => void;
    }): Promise<void>;
    disconnect(): Promise<void>;
  }

  export const KafkaJS: { Kafka: new () => { consumer(settings: Record<string, string>): Consumer } };
}
