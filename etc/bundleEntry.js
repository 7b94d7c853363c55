/**
 * `node bundleEntry.js FOLDER`: joins the modules of the compiled index.js into that file, because Node takes longer to
 * open 400 files than to run them. The other entry points use the single files. All share the class of their errors,
 * and the running look-ups of names. threadScript.js stays a file, because it finds the program of the threads beside itself.
 *
 * Before that, it embeds zstddec's WebAssembly with its licences, because an application's bundler would leave the
 * package behind, and Node 20 has no other zstd decoder.
 */
const { readFileSync, writeFileSync } = require('node:fs');
const path = require('node:path');

const { buildSync } = require('esbuild');

const zstdWasm = path.resolve(process.argv[2], 'kafka/compression/zstdWasm.js');
const base64 = Buffer.from(require(zstdWasm).zstdWasm()).toString('base64');
const licences = readFileSync(path.join(path.dirname(require.resolve('zstddec')), '../LICENSE'), 'utf8');
writeFileSync(
  zstdWasm,
  `/*!\nThe WebAssembly code of zstddec, which contains Zstandard's decoder, has these licences:\n\n${licences}*/\nexports.zstdWasm = () => Buffer.from('${base64}', 'base64');\n`,
);

buildSync({
  absWorkingDir: path.resolve(process.argv[2]),
  entryPoints: ['index.js'],
  outfile: 'index.js',
  allowOverwrite: true,
  bundle: true,
  platform: 'node',
  packages: 'external',
  external: ['./common/errors.js', './common/NameLookUps.js', './stream/thread/threadScript.js'],
});
