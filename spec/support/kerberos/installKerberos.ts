import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from '../clients/runCommand';
import { buildOnce } from '../cluster/buildOnce';
import { CACHE } from '../cluster/kafkaJars';

const VERSION = '7.1.0';
const LIMIT = { timeoutMs: 500_000 };

/**
 * Installs the npm package `kerberos` outside the project's node_modules, so that `npm ci` needs no compiler. Returns
 * the folder to put in NODE_PATH. This function compiles the package from source instead of running its install script,
 * which would download a binary from GitHub.
 */
export async function installKerberos(): Promise<string> {
  const installed = await buildOnce(path.join(CACHE, 'kerberos', VERSION), async (folder) => {
    const manifest = {
      private: true,
      dependencies: { kerberos: VERSION },
      // Compile in an npm script, where npm provides its own node-gyp. The debug build compiles faster.
      scripts: { compile: 'node-gyp rebuild --debug --directory node_modules/kerberos' },
    };
    await writeFile(path.join(folder, 'package.json'), JSON.stringify(manifest));
    await runCommand('npm', ['install', '--prefix', folder, '--ignore-scripts', '--no-audit'], LIMIT);
    await runCommand('npm', ['run', 'compile', '--prefix', folder, '--', ...localHeaders()], LIMIT);
  });
  return path.join(installed, 'node_modules');
}

/**
 * Returns the argument that points node-gyp to Node's local headers, if they exist. Without this argument, node-gyp
 * downloads the headers.
 */
function localHeaders(): string[] {
  const prefix = path.resolve(process.execPath, '../..');
  return existsSync(path.join(prefix, 'include/node/node_api.h')) ? [`--nodedir=${prefix}`] : [];
}
