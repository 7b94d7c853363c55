import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { pathToFileURL } from 'node:url';

/** Finds "tsx" or the path of one of its files in an option such as `--import`. */
const TSX_OPTION = /(?:^|=)(tsx(?:\/esm|\/cjs)?$|[^=]*[/\\]tsx[/\\]dist[/\\].*)/;

/** The code with which a worker thread starts. */
export function threadScript(): string {
  const main = JSON.stringify(mainFile());
  const tsx = tsxModules().map((url) => `(await import(${JSON.stringify(url)})).register();`);
  // `require` is missing if the process was started with --input-type=module.
  return `(async () => { ${tsx.join(' ')} (await import('node:module')).createRequire(${main})(${main}); })()`;
}

/** Our own build keeps this file out of its bundle, so that `__dirname` is right. An ESM bundle has none. */
function mainFile(): string {
  const file = typeof __dirname === 'string' && path.join(__dirname, `threadMain${path.extname(__filename)}`);
  if (file !== false && existsSync(file)) return file;
  throw new Error(
    "the package's own program for threads is missing, probably because the package is bundled. Keep it external, " +
      "as with esbuild's --external:zookeeper-consumer-connector",
  );
}

/** If the process runs under tsx: the URLs of the modules that install it in a thread, which tsx does not do by itself before Node 22.14. */
function tsxModules(): string[] {
  const options = [...process.execArgv, ...(process.env['NODE_OPTIONS'] ?? '').split(' ')];
  const tsx = options.map((option) => TSX_OPTION.exec(option)?.[1]).find((found) => found !== undefined);
  if (tsx === undefined) return [];
  const { resolve } = createRequire(tsx.startsWith('tsx') ? path.resolve('index.js') : tsx);
  // The CommonJS build of tsx/esm/api cannot find its own hooks.
  return ['tsx/cjs/api', 'tsx/esm/api'].map(
    (name) => pathToFileURL(resolve(name).replace(/\.cjs$/, '.mjs')).href,
  );
}
