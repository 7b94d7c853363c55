import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';

/** A static file of the monitor's web page, with its Content-Type. */
export interface Asset {
  readonly type: string;
  readonly body: string;
}

/** The static files of the web page, keyed by URL path. */
export type Assets = ReadonlyMap<string, Asset>;

const FILES = [
  { url: '/', name: 'index.html', type: 'text/html' },
  { url: '/page.js', name: 'page.js', type: 'text/javascript' },
  { url: '/page.css', name: 'page.css', type: 'text/css' },
  { url: '/icon.svg', name: 'icon.svg', type: 'image/svg+xml' },
];

/**
 * The directory of the web page. It holds the sources in a clone of the repository, and the bundle in the published
 * package.
 */
const PAGE = path.join(__dirname, 'page');
const BUNDLE_LIMIT_MS = 120_000;

/**
 * Reads the files of the web page. When running from the TypeScript sources, it bundles them first, as `npm run build`
 * does.
 */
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
