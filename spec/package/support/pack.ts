import { rmSync } from 'node:fs';
import path from 'node:path';

import { ROOT, run } from './commands';
import { TARBALL } from './tarball';

/** Builds and packs what we would publish. Jest calls this once, before the specs of this folder. */
export default async function pack(): Promise<void> {
  const folder = path.dirname(TARBALL);
  rmSync(folder, { recursive: true, force: true });
  await run('npm', ['run', 'tarball', '--', folder], ROOT);
}
