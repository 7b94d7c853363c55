/**
 * `node bundleEntry.js FOLDER`: replaces the compiled index.js and cli/main.js with bundles, because Node takes longer to
 * open 400 files than to run them. The other entry points use the single files. The bundles are made from the sources,
 * because esbuild would wrap each compiled module in a function, which V8 parses twice.
 *
 * Before that, it embeds zstddec's WebAssembly with its licences, because an application's bundler would leave the
 * package behind, and Node 20 has no other zstd decoder.
 */
const { readFileSync, writeFileSync } = require('node:fs');
const path = require('node:path');

const { build, transform } = require('esbuild');

const SOURCES = path.join(__dirname, '../lib');
const TARGET = 'node20';

/** The modules that the bundles load from their compiled files. */
const KEPT = [
  // All entry points share the class of their errors, and the running look-ups of names.
  'common/errors',
  'common/NameLookUps',
  // Only the compiled file has the WebAssembly.
  'kafka/compression/zstdWasm',
  // These two find other files beside themselves.
  'stream/thread/threadScript',
  'cli/monitor/assets',
].map((name) => path.join(SOURCES, name));

/** esbuild's exports are getters that cannot be redefined, so `jest.spyOn` would fail on them. */
const PLAIN_EXPORTS = `module.exports = Object.defineProperty({ ...module.exports }, '__esModule', { value: true });`;

const folder = path.resolve(process.argv[2]);

const zstdWasm = path.join(folder, 'kafka/compression/zstdWasm.js');
const base64 = Buffer.from(require(zstdWasm).zstdWasm()).toString('base64');
const licences = readFileSync(path.join(path.dirname(require.resolve('zstddec')), '../LICENSE'), 'utf8');
writeFileSync(
  zstdWasm,
  `/*!\nThe WebAssembly code of zstddec, which contains Zstandard's decoder, has these licences:\n\n${licences}*/\nexports.zstdWasm = () => Buffer.from('${base64}', 'base64');\n`,
);

/** Leaves the modules in `KEPT` out of the bundle of `entry`. */
function keepFiles(entry) {
  const from = path.dirname(path.join(SOURCES, entry));
  return {
    name: 'keep-files',
    setup({ onResolve }) {
      onResolve({ filter: /^\./ }, ({ resolveDir, path: name }) => {
        const file = path.join(resolveDir, name);
        if (!KEPT.includes(file)) return undefined;
        return { path: `./${path.relative(from, file).replaceAll(path.sep, '/')}.js`, external: true };
      });
    },
  };
}

/**
 * esbuild keeps the comments within classes. They are half of the text, and a single character beyond ASCII in them makes
 * Node decode and store the whole bundle as UTF-16. Only minifying drops them, and the bundle is then formatted again.
 */
const dropComments = {
  name: 'drop-comments',
  setup({ onLoad }) {
    onLoad({ filter: /\.ts$/ }, async ({ path: file }) => {
      const options = { loader: 'ts', target: TARGET, sourcefile: file, minifyWhitespace: true };
      return { contents: (await transform(readFileSync(file, 'utf8'), options)).code };
    });
  },
};

function bundle(entry, options) {
  return build({
    absWorkingDir: SOURCES,
    entryPoints: [`${entry}.ts`],
    outfile: path.join(folder, `${entry}.js`),
    bundle: true,
    platform: 'node',
    target: TARGET,
    packages: 'external',
    plugins: [keepFiles(entry), dropComments],
    ...options,
  });
}

// esbuild has printed its errors.
Promise.all([bundle('index', { footer: { js: PLAIN_EXPORTS } }), bundle('cli/main')]).catch(() => {
  process.exitCode = 1;
});
