import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { pathToFileURL, URL } from 'node:url';
import threads, { type WorkerOptions } from 'node:worker_threads';

/** Matches "tsx", or the path of one of the files of tsx, in a Node option such as `--import`. */
const TSX_OPTION = /(?:^|=)(tsx(?:\/esm|\/cjs)?$|[^=]*[/\\]tsx[/\\]dist[/\\].*)/;

interface ThreadScript {
  readonly entry: string | URL;
  readonly options: WorkerOptions;
  /** The modules that the thread must register itself, before it loads the application's module. */
  readonly loaders: readonly string[];
}

/**
 * Returns the entry point and the options for a new worker thread. The entry point is a file wherever Node allows one,
 * because both alternatives have drawbacks. With `eval`, Node skips the `--import` preloads. With a `data:` URL, some
 * module hooks fail, such as OpenTelemetry's.
 */
export function threadScript(): ThreadScript {
  const main = mainFile();
  const given = process.env['NODE_OPTIONS'] ?? '';
  const nodeOptions = [...process.execArgv, ...given.split(' ')];
  const countOf = (name: string): number => nodeOptions.filter((option) => option.startsWith(name)).length;
  // With --input-type, Node refuses a file as the entry.
  const entry =
    countOf('--input-type') === 0 ? main : urlOf(`import ${JSON.stringify(pathToFileURL(main).href)};`);
  const loaders = tsxModules(nodeOptions);
  // From Node 22.14 on, which has `isInternalThread`, tsx registers itself before the preloads that follow it.
  const preloadsNeedTsx = countOf('--import') > 1 && !('isInternalThread' in threads);
  if (loaders.length === 0 || !(preloadsNeedTsx || main.endsWith('.ts')))
    return { entry, options: {}, loaders };
  // Register tsx in a first preload. Only NODE_OPTIONS can add one, because `execArgv` would not accept the process's V8
  // options. The module and its child processes see the original value.
  const register = loaders.map((url) => `(await import(${JSON.stringify(url)})).register();`).join('');
  const preload = urlOf(`${register} process.env.NODE_OPTIONS = ${JSON.stringify(given)};`);
  const env = { ...process.env, NODE_OPTIONS: `--import=${preload.href} ${given}` };
  return { entry, options: { env }, loaders: [] };
}

function urlOf(source: string): URL {
  return new URL(`data:text/javascript,${encodeURIComponent(source)}`);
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
function tsxModules(options: readonly string[]): string[] {
  const tsx = options.map((option) => TSX_OPTION.exec(option)?.[1]).find((found) => found !== undefined);
  if (tsx === undefined) return [];
  const { resolve } = createRequire(tsx.startsWith('tsx') ? path.resolve('index.js') : tsx);
  // Use the .mjs files, because the CommonJS build of tsx/esm/api cannot find its own hooks.
  return ['tsx/cjs/api', 'tsx/esm/api'].map(
    (name) => pathToFileURL(resolve(name).replace(/\.cjs$/, '.mjs')).href,
  );
}
