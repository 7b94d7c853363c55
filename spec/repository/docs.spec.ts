import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

const ROOT = path.resolve(__dirname, '../..');

const read = (file: string): string => readFileSync(path.join(ROOT, file), 'utf8');

function filesIn(folder: string, ending: string): string[] {
  const names = readdirSync(path.join(ROOT, folder), { recursive: true, encoding: 'utf8' });
  return names.filter((name) => name.endsWith(ending)).map((name) => `${folder}/${name}`);
}

function capturesOf(pattern: RegExp, text: string): string[] {
  return Array.from(text.matchAll(pattern), ([, capture = '']) => capture);
}

/** A page without its code blocks, whose lines may look like headings or links. */
function proseOf(page: string): string {
  return read(page).replace(/^ *```.*?^ *```$/gms, '');
}

/** The anchor that GitHub gives to a heading. */
function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');
}

function anchorsOf(page: string): string[] {
  return capturesOf(/^#+ (.+)$/gm, proseOf(page)).map(anchorOf);
}

function resolves(page: string, link: string): boolean {
  const [file = '', anchor] = link.split('#');
  const target = file === '' ? page : path.posix.join(path.posix.dirname(page), file);
  return existsSync(path.join(ROOT, target)) && (anchor === undefined || anchorsOf(target).includes(anchor));
}

describe('the docs', () => {
  it('have no relative link to a missing file or heading', () => {
    const broken = [
      'README.md',
      'CHANGELOG.md',
      ...['docs', 'bench/results'].flatMap((folder) => filesIn(folder, '.md')),
    ].flatMap((page) =>
      capturesOf(/\]\(([^):]+)\)/g, proseOf(page))
        .filter((link) => !resolves(page, link))
        .map((link) => `${page} -> ${link}`),
    );
    expect(broken).toEqual([]);
  });

  it('have the pages and headings that error messages and comments name', () => {
    const code = filesIn('lib', '.ts').map(read).join('\n');
    const links = Array.from(
      code.matchAll(/(?:"([\w ]+)" in )?(docs\/[\w/-]+\.md)/g),
      ([, heading, page = '']) => (heading === undefined ? page : `${page}#${anchorOf(heading)}`),
    );
    expect(links).toContain('docs/reference/migrating.md#wrong-addresses');
    expect(links.filter((link) => !resolves('README.md', link))).toEqual([]);
  });

  it('list every exported name in api.md', () => {
    const reports = filesIn('etc', '.api.md').map(read).join('\n');
    const exported = capturesOf(/^export (?:abstract )?\w+ (\w+)/gm, reports);
    const listed = capturesOf(/`(\w+)`/g, read('docs/reference/api.md'));
    expect(exported).toContain('ZookeeperConsumerConnector');
    expect(exported.filter((name) => !listed.includes(name))).toEqual([]);
  });
});
