import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

const LIB = path.resolve(__dirname, '../../lib');
/** The files at the top of lib/. */
const TOP = '.';

/** Each folder imports only from the lines below its own, so there are no cycles. */
const LAYERS: readonly (readonly string[])[] = [
  ['cli'],
  ['admin', 'testing'],
  [TOP],
  ['monitoring'],
  ['group/migration'],
  ['group/zookeeper', 'group/coordinator', 'group/standalone'],
  ['group/coordinator/classic', 'group/coordinator/consumer'],
  ['group/coordinator/shared'],
  ['group'],
  ['consumption'],
  ['fetch'],
  ['stream', 'offsets'],
  ['cluster'],
  ['config'],
  ['kafka', 'zookeeper'],
  ['security', 'topicFilter'],
  ['common'],
];

const FILES = readdirSync(LIB, { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.ts'))
  .map((file) => file.replaceAll(path.sep, '/'));

/** Subfolders that are not listed belong to their parent. */
function folderOf(file: string): string {
  const listed = LAYERS.flat().filter((folder) => file.startsWith(`${folder}/`) || file === folder);
  return listed.sort((a, b) => b.length - a.length)[0] ?? path.posix.dirname(file);
}

function layerOf(file: string): number {
  return LAYERS.findIndex((folders) => folders.includes(folderOf(file)));
}

function importsOf(file: string): string[] {
  const specifiers = readFileSync(path.join(LIB, file), 'utf8').matchAll(/from '(\.[^']*)'/g);
  return Array.from(specifiers, ([, specifier = '']) => path.posix.join(path.posix.dirname(file), specifier));
}

describe('the files of lib/', () => {
  it('all belong to a layer', () => {
    expect(FILES.filter((file) => layerOf(file) === -1)).toEqual([]);
  });

  it('import only from their own folder and from lower layers', () => {
    const upward = FILES.flatMap((file) =>
      importsOf(file)
        .filter((target) => folderOf(target) !== folderOf(file) && layerOf(target) <= layerOf(file))
        .map((target) => `${file} imports ${target}`),
    );
    expect(upward).toEqual([]);
  });
});
