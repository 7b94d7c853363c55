import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import ts from 'typescript';

import type { CONFIG_TABLE } from '../../../lib/config/configTable';
import type { ConnectorConfig, ConnectorSettings } from '../../../lib/config/ConnectorConfig';
import { connectorConfigSource } from '../../tools/docs/connectorConfigSource';

type Table = typeof CONFIG_TABLE;
type GivenValue<S> = S extends { type: 'int' }
  ? number | string
  : S extends { type: 'boolean' }
    ? boolean | 'true' | 'false'
    : S extends { choices: readonly (infer C)[] }
      ? C | (S extends { prefixed: { prefix: infer P extends string } } ? `${P}${string}` : never)
      : string;
type RequiredKey = { [K in keyof Table]: Table[K] extends { default: 'required' } ? K : never }[keyof Table];
type FromTable = { readonly [K in RequiredKey]: GivenValue<Table[K]> } & {
  readonly [K in Exclude<keyof Table, RequiredKey>]?: GivenValue<Table[K]> | undefined;
} & {
  readonly [
    K in keyof Table as Table[K] extends
      { javaName: infer N extends string } | { librdkafkaName: infer N extends string }
      ? N
      : never
  ]?: GivenValue<Table[K]> | undefined;
};
type Same<A, B> = [A, B] extends [B, A] ? true : false;

/** The type check fails if the interface and the table differ in a type, or in what is required. */
const isSame: [Same<ConnectorConfig, FromTable>, Same<Required<ConnectorConfig>, Required<FromTable>>] = [
  true,
  true,
];

describe('ConnectorConfig', () => {
  it('has exactly the properties and types of CONFIG_TABLE', () => {
    expect(isSame).toEqual([true, true]);
  });

  it('is up to date: if not, run "npm run docs"', () => {
    const file = readFileSync(join(__dirname, '../../../lib/config/ConnectorConfig.ts'), 'utf8');
    expect(file).toBe(connectorConfigSource());
  });
});

describe('ConnectorSettings', () => {
  const loaded: ConnectorConfig = { 'group.id': 'g', 'zookeeper.connect': 'h' };
  const coordinator = { 'group.id': 'g', 'group.membership': 'coordinator' } as const;

  /** The type check is the assertion: it fails if one of these is refused. */
  const good: ConnectorSettings[] = [
    loaded,
    { ...loaded, 'auto.offset.reset': 'earliest', 'enable.auto.commit': false },
    { ...loaded, 'group.membership': 'coordinator' },
    { ...coordinator, 'bootstrap.servers': 'h:9092', 'session.timeout.ms': 6000 },
    { ...coordinator, 'partition.assignment.strategy': 'roundrobin,range' },
    { ...coordinator, 'partition.assignment.strategy': ['roundrobin', 'range'] },
    { ...coordinator, 'partition.assignment.strategy': 'org.apache.kafka.clients.consumer.RangeAssignor' },
  ];

  /** And if one of these is not. */
  const bad: ConnectorSettings[] = [
    // @ts-expect-error a group in ZooKeeper requires zookeeper.connect
    { 'group.id': 'g', 'bootstrap.servers': 'h:9092' },
    // @ts-expect-error the group is required
    { 'group.membership': 'coordinator', 'bootstrap.servers': 'h:9092' },
    // @ts-expect-error a misspelt name
    { ...coordinator, 'session.timeout': 6000 },
    // @ts-expect-error a misspelt name
    { ...loaded, 'enable.autocommit': false },
    // @ts-expect-error a value that is not supported
    { ...loaded, 'auto.offset.reset': 'error' },
    // @ts-expect-error a misspelt strategy
    { ...loaded, 'partition.assignment.strategy': 'rang' },
  ];

  it('makes TypeScript ask for a coordinator group if there are only brokers and a group', () => {
    const code = `${connectorConfigSource()}
      const settings: ConnectorSettings = { 'bootstrap.servers': 'h:9092', 'group.id': 'g' };`;
    const options = { strict: true, lib: ['lib.es5.d.ts'], types: [] };
    const host = ts.createCompilerHost(options);
    host.readFile = (name) => (name === 'user.ts' ? code : ts.sys.readFile(name));
    const program = ts.createProgram(['user.ts'], options, host);
    const text = ts.formatDiagnostics(program.getSemanticDiagnostics(program.getSourceFile('user.ts')), host);
    expect(text).toContain('"coordinator"');
    expect(text).not.toContain('"none"');
  });

  it('takes settings of both kinds of groups, and no misspelt ones', () => {
    expect([good.length, bad.length]).toEqual([7, 6]);
  });
});
