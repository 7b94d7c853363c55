/**
 * `npm run prepare`: builds dist. npm runs it before it packs, for installations from git too, and after `npm ci` and
 * `npm install` in a clone. With --omit=dev or NODE_ENV=production these install no compiler: then dist stays as it is.
 */
const { execSync } = require('node:child_process');
const { existsSync, renameSync, rmSync, writeFileSync } = require('node:fs');
const path = require('node:path');

// kafka-node is bundled without its optional snappy. If its manifest still named it, a user's second `npm install` would
// add it after all. The file is replaced, not written in place, because some installers link it to a shared store.
const manifestFile = require.resolve('kafka-node/package.json');
const { optionalDependencies, ...manifest } = require(manifestFile);
if (optionalDependencies !== undefined) {
  writeFileSync(`${manifestFile}.new`, `${JSON.stringify(manifest, null, 2)}\n`);
  renameSync(`${manifestFile}.new`, manifestFile);
}

const hasCompiler = existsSync(path.join(__dirname, '..', 'node_modules', 'typescript'));
if (hasCompiler || process.env.NODE_ENV !== 'production') {
  rmSync(path.join(__dirname, '..', 'dist'), { recursive: true, force: true });
  execSync('npm run build', { stdio: 'inherit' });
}
