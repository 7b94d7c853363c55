/**
 * `npm run prepare`: builds dist. npm runs it before it packs, for installations from git too, and after `npm ci` and
 * `npm install` in a clone. With --omit=dev or NODE_ENV=production these install no compiler: then dist stays as it is.
 * `npm run tarball` starts with it too, and always needs a fresh build.
 */
const { execSync } = require('node:child_process');
const { existsSync, rmSync } = require('node:fs');
const path = require('node:path');

const root = path.join(__dirname, '..');
const dist = path.join(root, 'dist');

function build() {
  try {
    require.resolve('typescript');
  } catch {
    console.error(`Cannot build the package, because TypeScript is not installed in ${root}.`);
    console.error('Run "npm ci --include=dev" in that folder, and then try again.');
    process.exitCode = 1;
    return;
  }
  rmSync(dist, { recursive: true, force: true });
  execSync('npm run build', { stdio: 'inherit' });
}

const hasCompiler = existsSync(path.join(root, 'node_modules', 'typescript'));
const isForTarball = process.env.npm_lifecycle_event === 'tarball';
const wouldPackNoCode = process.env.npm_command === 'pack' && !existsSync(dist);
if (hasCompiler || process.env.NODE_ENV !== 'production' || isForTarball || wouldPackNoCode) build();
