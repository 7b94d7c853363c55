/**
 * `npm run prepare`: builds dist. npm runs it before it packs, for installations from git too, and after `npm ci` and
 * `npm install` in a clone. With --omit=dev or NODE_ENV=production these install no compiler: then dist stays as it is.
 */
const { execSync } = require('node:child_process');
const { existsSync, rmSync } = require('node:fs');
const path = require('node:path');

const hasCompiler = existsSync(path.join(__dirname, '..', 'node_modules', 'typescript'));
if (hasCompiler || process.env.NODE_ENV !== 'production') {
  rmSync(path.join(__dirname, '..', 'dist'), { recursive: true, force: true });
  execSync('npm run build', { stdio: 'inherit' });
}
