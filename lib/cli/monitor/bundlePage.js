/** `node bundlePage.js FOLDER` bundles the web page into FOLDER. This script is not part of the published package. */
const { readFileSync } = require('node:fs');
const path = require('node:path');

const { buildSync } = require('esbuild');

const licence = readFileSync(require.resolve('uplot/LICENSE'), 'utf8');
const notice = `/*! This file contains parts of uPlot ${require('uplot/package.json').version}.\n\n${licence}*/`;

buildSync({
  absWorkingDir: path.join(__dirname, 'page'),
  entryPoints: [
    { in: 'index.html', out: 'index' },
    { in: 'main.ts', out: 'page' },
    { in: 'styles/main.css', out: 'page' },
    { in: 'icon.svg', out: 'icon' },
  ],
  outdir: path.resolve(process.argv[2]),
  loader: { '.html': 'copy', '.svg': 'copy' },
  bundle: true,
  minify: true,
  target: ['chrome111', 'firefox121', 'safari16.4'],
  banner: { js: notice, css: notice },
});
