import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';

import { exceptOnWindows } from '../../support/exceptOnWindows';
import { problemsOf, resolve } from './support/securitySettings';
import { StoreFiles } from './support/tlsFixtures';

const files = new StoreFiles();
const KAFKA = 'org.apache.kafka.common.config.provider';
const PROVIDERS = {
  'config.providers': 'env, file,dir,vault,classless',
  'config.providers.env.class': `${KAFKA}.EnvVarConfigProvider`,
  'config.providers.file.class': `${KAFKA}.FileConfigProvider`,
  'config.providers.dir.class': `${KAFKA}.DirectoryConfigProvider`,
  'config.providers.vault.class': 'com.example.VaultProvider',
};
const COORDINATED = { 'group.membership': 'coordinator', 'bootstrap.servers': 'localhost:9092' };
const PROPERTIES = files.text('group=billing\nname=zoë\nnested=${env:SPEC_GROUP}\n');
const LINE = basename(files.text('billing\n'));

beforeEach(() => {
  jest.replaceProperty(process, 'env', {
    SPEC_GROUP: 'billing',
    SPEC_KIND: 'coordinator',
    SPEC_WORD: 'a$&b',
  });
});
afterEach(() => jest.restoreAllMocks());
afterAll(() => files.remove());

describe.each([
  ['a ZooKeeper group', {}],
  ['a coordinator group', COORDINATED],
])('placeholders in %s', (_kind, kind) => {
  it.each([
    ['${env:SPEC_GROUP}', 'billing'],
    ['${env::SPEC_GROUP}', 'billing'],
    [`\${file:${PROPERTIES}:group}`, 'billing'],
    [`\${dir:${files.folder}:${LINE}}`, 'billing'],
    [`a-\${env:SPEC_GROUP}-\${file:${PROPERTIES}:group}`, 'a-billing-billing'],
  ])('are replaced (%#)', (value, group) => {
    const { config, warnings } = resolve({ ...kind, ...PROVIDERS, 'group.id': value });
    expect([config['group.id'], warnings]).toEqual([group, []]);
  });

  it.each([
    ['${env:SPEC_UNSET}', 'the environment variable is not set'],
    ['${env:toString}', 'the environment variable is not set'],
    ['${env:SPEC_GROUP:default}', 'has no path and no default value'],
    ['${vault:kafka:group}', '"config.providers.vault.class" is not supported'],
    ['${classless:group}', '"config.providers.classless.class" is missing'],
    ['${other:group}', 'its provider is not in config.providers'],
    ['${file:group}', 'the path is missing'],
    [`\${file:${PROPERTIES}:other}`, 'the file has no such property'],
    [`\${file:${files.folder}:group}`, 'it is not a file'],
    [`\${file:${files.text('a=\\u12')}:a}`, 'the file cannot be used: line 1'],
    [`\${dir:${files.folder}:missing}`, 'the file does not exist'],
    [`\${dir:${files.folder}/sub:../${LINE}}`, 'must be the name of a file'],
  ])('are refused if they have no value (%#)', (value, why) => {
    const problems = problemsOf({ ...kind, ...PROVIDERS, 'group.id': value });
    expect(problems).toEqual([expect.stringMatching(/^group\.id: cannot replace "\$\{/)]);
    expect(problems[0]).toContain(why);
  });
});

describe('placeholders', () => {
  it('can choose the kind of group, and work under the names of the Java consumer', () => {
    const { config } = resolve({
      ...PROVIDERS,
      ...COORDINATED,
      'group.membership': '${env:SPEC_KIND}',
      'fetch.max.wait.ms': `\${file:${files.text('wait=123')}:wait}`,
    });
    expect(config).toMatchObject({ 'group.membership': 'coordinator', 'fetch.wait.max.ms': 123 });
  });

  it.each([
    ['${env:SPEC_WORD}', 'a$&b'],
    [`\${file:${PROPERTIES}:name}`, 'zoë'],
    [`\${file:${PROPERTIES}:nested}`, '${env:SPEC_GROUP}'],
  ])('insert their value as it is (%#)', (value, group) => {
    expect(resolve({ ...PROVIDERS, ...COORDINATED, 'group.id': value }).config['group.id']).toBe(group);
  });

  it('can have colons in their key', () => {
    const value = `\${file:${files.text(String.raw`a\:/b\:c=billing`)}:a:/b:c}`;
    expect(resolve({ ...PROVIDERS, 'group.id': value }).config['group.id']).toBe('billing');
  });

  // A name with a colon stands in for the drive. Windows allows no such name, and has a real drive in all other tests.
  exceptOnWindows(() => {
    it.each([
      ['${file:C:/secrets/kafka:group}', 'C:/secrets/kafka', 'group=billing'],
      ['${file:d:\\kafka:group}', 'd:\\kafka', 'group=billing'],
      ['${dir:C:/secrets:group}', 'C:/secrets/group', 'billing'],
      ['${file:E:/group}', 'E', '/group=billing'],
    ])('tell a drive letter from a file: %s reads %s', (value, file, content) => {
      const before = process.cwd();
      process.chdir(files.folder);
      try {
        mkdirSync(dirname(file), { recursive: true });
        writeFileSync(file, content);
        expect(resolve({ ...PROVIDERS, 'group.id': value }).config['group.id']).toBe('billing');
      } finally {
        process.chdir(before);
      }
    });
  });

  it('are ignored in properties that have no effect', () => {
    const unused = ['external.key', 'ssl.truststore.password', 'group.instance.id', 'value.deserializer'];
    const settings = Object.fromEntries(unused.map((name) => [name, '${vault:a:b}']));
    expect(resolve({ ...PROVIDERS, ...settings }).config['group.id']).toBe('g');
  });

  it.each([
    ['env.param.allowlist.pattern', 'SPEC_G.*', 'SPEC_G', '${env:SPEC_GROUP}'],
    [
      'file.param.allowed.paths',
      `/none,${files.folder}/`,
      files.folder.slice(0, -1),
      `\${file:${PROPERTIES}:group}`,
    ],
    [
      'dir.param.allowed.paths',
      files.folder,
      `${files.folder}/sub`,
      `\${dir:${files.folder}/sub/..:${LINE}}`,
    ],
  ])('respect %s', (parameter, allowing, forbidding, value) => {
    const settings = (limit: string): Record<string, string> => ({
      ...PROVIDERS,
      [`config.providers.${parameter}`]: limit,
      'group.id': value,
    });
    expect(resolve(settings(allowing))).toMatchObject({ config: { 'group.id': 'billing' }, warnings: [] });
    expect(problemsOf(settings(forbidding))).toEqual([expect.stringContaining("the provider's allow")]);
  });

  it.each([
    ['${GROUP}', PROVIDERS],
    ['${GROUP}', {}],
    ['${env:SPEC_GROUP}', {}],
  ])('are left unchanged, with a warning, if there is no provider for %s', (value, providers) => {
    const { config, warnings } = resolve({ ...providers, ...COORDINATED, 'group.id': value });
    expect(config['group.id']).toBe(value);
    expect(warnings).toEqual([
      expect.stringContaining(`group.id contains "${value}", which is used as it is`),
    ]);
  });

  it('cause an error that mentions config.providers if they are not replaced and the value is invalid', () => {
    expect(problemsOf({ 'group.id': '${GROUP}' })).toEqual([expect.stringContaining('config.providers')]);
  });

  it('are not replaced in a password that only resembles one, and the warning hides the password', () => {
    const { config, warnings } = resolve({ ...PROVIDERS, 'zookeeper.auth': 'digest:app:${hush:hush}' });
    expect(config['zookeeper.auth']).toBe('digest:app:${hush:hush}');
    expect(warnings).toEqual([expect.stringContaining('zookeeper.auth contains ${…}, which')]);
  });

  it('keep the value from a provider out of errors', () => {
    expect(problemsOf({ ...PROVIDERS, 'group.id': '${env:SPEC_WORD}' }).join()).not.toContain('a$&b');
  });

  it('are refused if their values add up to more than 4 MiB', () => {
    const path = files.text('');
    writeFileSync(path, 'x'.repeat(1 << 20));
    const value = `\${dir:${files.folder}:${basename(path)}}`.repeat(1000);
    expect(problemsOf({ ...PROVIDERS, 'client.id': value })).toEqual([
      expect.stringContaining('exceed 4 MiB'),
    ]);
  });
});
