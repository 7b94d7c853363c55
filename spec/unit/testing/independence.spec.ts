import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

const LIB = path.resolve(__dirname, '../../../lib');

/**
 * What the embedded servers may import from the client. Apart from these files, they must share no code that reads or
 * writes the protocols, or a mistake in it would cancel out.
 */
const SHARED = [
  // Verified with captured bytes of real brokers: spec/unit/kafka/compression, spec/unit/kafka/records.
  /^kafka\/compression\/\w+\.ts$/,
  /^kafka\/records\/crc\w+\.ts$/,
  // Verified with Kafka's own schemas and bytes: spec/unit/kafka/protocol.
  /^kafka\/protocol\/(encoding\/)?\w+\.ts$/,
  // Text for error messages.
  /^common\/(excerpt|shownValue|unknownNames|wrongArguments)\.ts$/,
];

/** All imports between files of lib, by path. */
function importsIn(folder: string): { from: string; to: string; names: string[] }[] {
  const files = readdirSync(path.join(LIB, folder), { recursive: true, encoding: 'utf8' });
  return files
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) => {
      const from = path.join(folder, file);
      const text = readFileSync(path.join(LIB, from), 'utf8');
      return Array.from(text.matchAll(/([^;]*)from '(\.[^']+)'/g), ([, clause = '', name = '']) => ({
        from,
        names: clause.split(/\W+/),
        to: `${path.join(path.dirname(from), name)}.ts`,
      }));
    });
}

describe('the embedded servers', () => {
  const isServer = (file: string): boolean => file.startsWith('testing/');

  it('use the layouts of requests, but not what the client makes of them', () => {
    const names = importsIn('testing')
      .filter(({ to }) => /^kafka\/protocol\/\w+\.ts$/.test(to))
      .flatMap(({ names }) => names);
    expect(names).toContain('METADATA');
    expect(names.filter((name) => /^[a-z]\w+Request$|^(en|de)code/.test(name))).toEqual([]);
  });

  it('share only verified code with the client', () => {
    const outside = importsIn('testing').filter(({ to }) => !isServer(to));
    expect(outside.length).toBeGreaterThan(5);
    expect(outside.filter(({ to }) => !SHARED.some((pattern) => pattern.test(to)))).toEqual([]);
  });

  it('are not loaded by applications', () => {
    const inside = importsIn('.').filter(({ from, to }) => !isServer(from) && isServer(to));
    expect(inside).toEqual([]);
  });

  it('import only Node and this package', () => {
    const files = readdirSync(path.join(LIB, 'testing'), { recursive: true, encoding: 'utf8' });
    const packages = files
      .filter((file) => file.endsWith('.ts'))
      .flatMap((file) => {
        const text = readFileSync(path.join(LIB, 'testing', file), 'utf8');
        return Array.from(text.matchAll(/from '([^'.][^']*)'/g), ([, name = '']) => name);
      });
    expect(packages.length).toBeGreaterThan(10);
    expect(packages.filter((name) => !name.startsWith('node:'))).toEqual([]);
  });

  it('have folders that depend on each other in one direction only', () => {
    let imports = importsIn('testing')
      .map(({ from, to }) => ({ from: path.dirname(from), to: path.dirname(to) }))
      .filter(({ from, to }) => from !== to && to.startsWith('testing'));
    expect(imports.length).toBeGreaterThan(10);
    // Drops imports from folders that import nothing, again and again, until only circles are left.
    for (let before = Infinity; imports.length < before;) {
      before = imports.length;
      const importing = new Set(imports.map(({ from }) => from));
      imports = imports.filter(({ to }) => importing.has(to));
    }
    expect(imports).toEqual([]);
  });
});
