import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';

/** A file of the page, with its Content-Type. */
export interface Asset {
  readonly type: string;
  readonly body: string;
}

/** By the path in their URL. */
export type Assets = ReadonlyMap<string, Asset>;

const FILES = [
  { url: '/', name: 'index.html', type: 'text/html' },
  { url: '/page.js', name: 'page.js', type: 'text/javascript' },
  { url: '/page.css', name: 'page.css', type: 'text/css' },
  { url: '/icon.svg', name: 'icon.svg', type: 'image/svg+xml' },
];

/** The sources in a clone, and their bundle in the package. */
const PAGE = path.join(__dirname, 'page');
const BUNDLE_LIMIT_MS = 120_000;

/** Reads the files of the page. Where the TypeScript sources run, it bundles them first, as `npm run build` does. */
export async function loadAssets(): Promise<Assets> {
  if (path.extname(__filename) !== '.ts') return readAssets(PAGE);
  const folder = await mkdtemp(path.join(tmpdir(), 'zkconsumer-page-'));
  try {
    const bundler = path.join(__dirname, 'bundlePage.js');
    await promisify(execFile)(process.execPath, [bundler, folder], { timeout: BUNDLE_LIMIT_MS });
    return await readAssets(folder);
  } finally {
    await rm(folder, { recursive: true });
  }
}

async function readAssets(folder: string): Promise<Assets> {
  const assets = new Map<string, Asset>();
  for (const { url, name, type } of FILES) {
    const body = await readFile(path.join(folder, name), 'utf8');
    assets.set(url, { type: `${type}; charset=utf-8`, body });
  }
  return assets;
}
