/**
 * Joins the modules of dist/index.js into that file, because Node takes longer to find and open 400 files than to run them.
 * The other entry points use the single files. All share the class of their errors.
 */
const path = require('node:path');

const { buildSync } = require('esbuild');

buildSync({
  absWorkingDir: path.join(__dirname, '..', 'dist'),
  entryPoints: ['index.js'],
  outfile: 'index.js',
  allowOverwrite: true,
  bundle: true,
  platform: 'node',
  packages: 'external',
  external: ['./common/errors.js'],
});
