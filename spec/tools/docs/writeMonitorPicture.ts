/** `npm run docs:pictures`: writes docs/monitor.png, a screenshot of the monitor's page. Needs Chromium. */
import path from 'node:path';

import { startChromium } from '../../browser/support/chromium';
import { StagedMonitor } from '../../browser/support/StagedMonitor';
import { exampleGroups } from './exampleGroups';

const FILE = path.resolve(__dirname, '../../../docs/monitor.png');

async function main(): Promise<void> {
  await using browser = await startChromium();
  const page = await browser.newPage({ viewport: { width: 1200, height: 572 } });
  await using monitor = await StagedMonitor.start(exampleGroups());
  await page.goto(monitor.url);
  await page.getByRole('table').waitFor();
  await page.screenshot({ path: FILE });
}

void main();
