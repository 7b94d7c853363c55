import { readFileSync } from 'node:fs';
import path from 'node:path';

const ROOT = path.resolve(__dirname, '../..');

interface LockFile {
  readonly packages: Readonly<Record<string, { readonly resolved?: string; readonly integrity?: string }>>;
}

it.each(['package-lock.json', 'bench/package-lock.json'])(
  '%s pins every package by its hash and names no registry',
  (file) => {
    const { packages } = JSON.parse(readFileSync(path.join(ROOT, file), 'utf8')) as LockFile;
    const installed = Object.entries(packages).filter(([name]) => name !== '');
    expect(installed.map(([name]) => name)).toContain('node_modules/kafka-node');
    expect(installed.filter(([, { resolved }]) => resolved !== undefined)).toEqual([]);
    expect(installed.filter(([, { integrity }]) => integrity === undefined)).toEqual([]);
  },
);

// docs/internals/dependencies.md says how to take it out again.
it("package-lock.json leaves out kafka-node's optional snappy, which every clone would build", () => {
  const { packages } = JSON.parse(readFileSync(path.join(ROOT, 'package-lock.json'), 'utf8')) as LockFile;
  expect(Object.keys(packages).filter((name) => name.endsWith('/snappy'))).toEqual([]);
});
