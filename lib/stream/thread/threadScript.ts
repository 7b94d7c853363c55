import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { pathToFileURL } from 'node:url';

/** Matches "tsx", or the path of one of the files of tsx, in a Node option such as `--import`. */
const TSX_OPTION = /(?:^|=)(tsx(?:\/esm|\/cjs)?$|[^=]*[/\\]tsx[/\\]dist[/\\].*)/;

/** Returns the source code that a worker thread evaluates when it starts. */
export function threadScript(): string {
  const main = JSON.stringify(mainFile());
  const tsx = tsxModules().map((url) => `(await import(${JSON.stringify(url)})).register();`);
  // Use `createRequire`, because `require` is not defined if the process was started with --input-type=module.
  return `(async () => { ${tsx.join(' ')} (await import('node:module')).createRequire(${main})(${main}); })()`;
}

/**
 * Returns the path of the worker thread's entry file, which is in the same directory as this module. The package's
 * build does not bundle this module, because bundling would change `__dirname`.
 *
 * Throws if the entry file cannot be found. That happens, for example, if the application bundles this package as ESM,
 * where `__dirname` does not exist.
 */
function mainFile(): string {
  const file = typeof __dirname === 'string' && path.join(__dirname, `threadMain${path.extname(__filename)}`);
  if (file !== false && existsSync(file)) return file;
  throw new Error(
    "the package's own program for threads is missing, probably because the package is bundled. Keep it external, " +
      "as with esbuild's --external:zookeeper-consumer-connector",
  );
}

/**
 * If the process runs under tsx, returns the URLs of the modules that register tsx in a worker thread. Before Node
 * 22.14, tsx does not register itself there.
 */
function tsxModules(): string[] {
  const options = [...process.execArgv, ...(process.env['NODE_OPTIONS'] ?? '').split(' ')];
  const tsx = options.map((option) => TSX_OPTION.exec(option)?.[1]).find((found) => found !== undefined);
  if (tsx === undefined) return [];
  const { resolve } = createRequire(tsx.startsWith('tsx') ? path.resolve('index.js') : tsx);
  // Use the .mjs files, because the CommonJS build of tsx/esm/api cannot find its own hooks.
  return ['tsx/cjs/api', 'tsx/esm/api'].map(
    (name) => pathToFileURL(resolve(name).replace(/\.cjs$/, '.mjs')).href,
  );
}
