import { findInPath } from '../../support/cluster/javaTools';

const MISSING =
  '"chromium" is not in PATH. Install it, e.g. "apt-get install --no-install-recommends chromium".';

function chromiumPath(): string | undefined {
  return findInPath('chromium') ?? findInPath('chromium-browser');
}

export function findChromium(): string {
  const found = chromiumPath();
  if (found === undefined) throw new Error(MISSING);
  return found;
}

/** What to install; null if nothing is missing. */
export function whatChromiumLacks(): string | null {
  return chromiumPath() === undefined ? MISSING : null;
}
