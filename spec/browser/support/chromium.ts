import { chromium, type Browser } from 'playwright-core';

import { findChromium } from './findChromium';

/** Without these, it calls its makers. */
const OFFLINE = [
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

export function startChromium(): Promise<Browser> {
  return chromium.launch({ executablePath: findChromium(), args: ['--disable-gpu', ...OFFLINE] });
}
