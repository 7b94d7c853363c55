/**
 * `npm run prepare`: builds dist. npm runs it before it packs, for installations from git too, and after `npm ci` and
 * `npm install` in a clone. With --omit=dev or NODE_ENV=production these install no compiler: then dist stays as it is.
 */
const { execSync } = require('node:child_process');
const { existsSync } = require('node:fs');
const path = require('node:path');

const hasCompiler = existsSync(path.join(__dirname, '..', 'node_modules', 'typescript'));
if (hasCompiler || process.env.NODE_ENV !== 'production') {
  execSync('npm run clean && npm run build', { stdio: 'inherit' });
}
