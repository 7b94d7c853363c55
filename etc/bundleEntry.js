/**
 * `node bundleEntry.js FOLDER`: joins the modules of the compiled index.js into that file, because Node takes longer to
 * open 400 files than to run them. The other entry points use the single files. All share the class of their errors,
 * and the running look-ups of names. threadScript.js stays a file, because it finds the program of the threads beside itself.
 */
const path = require('node:path');

const { buildSync } = require('esbuild');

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
