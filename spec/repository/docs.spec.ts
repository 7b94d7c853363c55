import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

const ROOT = path.resolve(__dirname, '../..');

const read = (file: string): string => readFileSync(path.join(ROOT, file), 'utf8');

function filesIn(folder: string, ending: string): string[] {
  const names = readdirSync(path.join(ROOT, folder), { recursive: true, encoding: 'utf8' });
  return names
    .filter((name) => name.endsWith(ending))
    .map((name) => `${folder}/${name.replaceAll(path.sep, '/')}`);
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

const anchorsByPage = new Map<string, ReadonlySet<string>>();

/** The anchors of a page's headings and HTML elements. GitHub numbers repeated headings: `name`, `name-1`, and so on. */
function anchorsOf(page: string): ReadonlySet<string> {
  const known = anchorsByPage.get(page);
  if (known) return known;
  const prose = proseOf(page);
  const anchors = new Set<string>();
  for (const anchor of capturesOf(/^#+ (.+)$/gm, prose).map(anchorOf)) {
    let unique = anchor;
    for (let number = 1; anchors.has(unique); number++) unique = `${anchor}-${number}`;
    anchors.add(unique);
  }
  for (const id of capturesOf(/<a id="([^"]+)">/g, prose)) anchors.add(id);
  anchorsByPage.set(page, anchors);
  return anchors;
}

function resolves(page: string, link: string): boolean {
  const [file = '', anchor] = link.split('#');
  const target = file === '' ? page : path.posix.join(path.posix.dirname(page), file);
  return existsSync(path.join(ROOT, target)) && (anchor === undefined || anchorsOf(target).has(anchor));
}

describe('the docs', () => {
  it('have no relative link to a missing file or heading', () => {
    const broken = [
      'README.md',
      'CHANGELOG.md',
      'CONTRIBUTING.md',
      'SECURITY.md',
      ...['docs', 'bench/results'].flatMap((folder) => filesIn(folder, '.md')),
    ].flatMap((page) =>
      capturesOf(/\]\(([^):]+)\)/g, proseOf(page))
        .filter((link) => !resolves(page, link))
        .map((link) => `${page} -> ${link}`),
    );
    expect(broken).toEqual([]);
  });

  it('are all listed in the table of contents', () => {
    const listed = capturesOf(/\]\(([^)#]+)/g, read('docs/README.md')).map((link) => `docs/${link}`);
    // api.md lists the generated pages.
    const pages = filesIn('docs', '.md').filter((page) => !page.startsWith('docs/reference/api/'));
    expect(pages.filter((page) => !listed.includes(page))).toEqual(['docs/README.md']);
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

  it('have the pages and headings that the tools and the checkers name', () => {
    const files = ['spec/tools', 'spec/support/checker'].flatMap((folder) => filesIn(folder, '.ts'));
    const links = capturesOf(/(docs\/[\w/-]+\.md(?:#[\w-]+)?)/g, files.map(read).join('\n'));
    expect(links).toContain('docs/guide/guarantees.md#after-a-crash');
    expect(links.filter((link) => !resolves('README.md', link))).toEqual([]);
  });

  it('have a section for every exported name in the API reference', () => {
    const reports = filesIn('etc', '.api.md').map(read).join('\n');
    const exported = capturesOf(/^export (?:abstract )?\w+ (\w+)/gm, reports);
    const pages = filesIn('docs/reference/api', '.md').map(read).join('\n');
    const listed = capturesOf(/^### (?:`abstract` )?(\w+)/gm, pages);
    expect(exported).toContain('ZookeeperConsumerConnector');
    expect(exported.filter((name) => !listed.includes(name))).toEqual([]);
  });
});
