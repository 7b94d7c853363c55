import { readFileSync } from 'node:fs';
import path from 'node:path';

const FOLDER = path.resolve(__dirname, '../../fixtures/testing');

/** The wire layout of a request or response in the versions from `first` to `last`. */
export interface KafkaLayout {
  readonly first: number;
  readonly last: number;
  /** Fields with their types. Tagged fields are in angle brackets. */
  readonly fields: string;
  /** A sample body in base64, encoded by Kafka in version `first`. */
  readonly sample: string;
}

/** A request and its response, as Kafka describes them; printed by KafkaSchemas.java. */
export interface KafkaSchema {
  readonly key: number;
  readonly name: string;
  /** The request header version for each API version, as a string of digits indexed by the API version. */
  readonly requestHeaders: string;
  readonly responseHeaders: string;
  readonly request: readonly KafkaLayout[];
  readonly response: readonly KafkaLayout[];
}

/** One version of a request or a response. */
export interface KafkaMessage extends Pick<KafkaLayout, 'fields'> {
  readonly key: number;
  readonly version: number;
  readonly hasTaggedHeader: boolean;
  readonly sample: Buffer;
}

/** Returns the request and response schemas of Kafka 3.9.1, which still defines each API from version 0 on. */
export function kafkaSchemas(): readonly KafkaSchema[] {
  return schemasIn('kafkaSchemas.json');
}

/**
 * Returns the layout and a sample of each request or response in the schema fixtures, one item per API version. The
 * versions of Kafka 3.9.1 come first, followed by the newer Kafka 4 versions that the connector uses.
 */
export function kafkaMessages(side: 'request' | 'response'): KafkaMessage[] {
  return [...kafkaSchemas(), ...schemasIn('kafka4Schemas.json')].flatMap((schema) =>
    schema[side].flatMap(({ first, last, fields, sample }) =>
      Array.from({ length: last - first + 1 }, (_, index) => {
        const version = first + index;
        const hasTaggedHeader =
          side === 'request'
            ? schema.requestHeaders[version] === '2'
            : schema.responseHeaders[version] === '1';
        return { key: schema.key, version, hasTaggedHeader, fields, sample: Buffer.from(sample, 'base64') };
      }),
    ),
  );
}

function schemasIn(file: string): KafkaSchema[] {
  return JSON.parse(readFileSync(path.join(FOLDER, file), 'utf8')) as KafkaSchema[];
}
