/**
 * Measures how fast the web page of `zkconsumer monitor` loads and updates with 500 groups and 10,000 partitions. Needs
 * Chromium.
 */
import { setTimeout as delay } from 'node:timers/promises';

import type { Browser, Page } from 'playwright-core';

import type { GroupView } from '../lib/cli/monitor/views';
import { startChromium } from '../spec/browser/support/chromium';
import { madeUpGroup, numbered } from '../spec/browser/support/madeUpGroup';
import { StagedMonitor } from '../spec/browser/support/StagedMonitor';
import { spreadOf, type Spread } from './figures';
import type { Check } from './limits';
import { spreadText } from './markdown';
import type { Report } from './results';

const LOADS = 7;
const UPDATES = 20;
/**
 * The pause between updates, which lets the browser's other threads finish the previous update. In real use, the
 * monitor's refresh interval provides this pause.
 */
const PAUSE_MS = 500;
const VIEWPORT = { width: 1920, height: 1080 };

/**
 * Generates fake consumer lags. They differ between rounds, so that each update changes every lag chart and the order
 * of the rows.
 */
const lagOf = (round: number, seed: number) => (time: number, partition: number) =>
  50_000 * (1 + Math.sin(40 * time + 3 * round + seed + partition));

const SCENES = [
  {
    title: 'the list of 500 groups with 20 partitions each',
    query: '',
    targets: {
      paint: { bound: 'at most', limit: 1_000 },
      update: { bound: 'at most', limit: 120 },
    },
    groups: (round: number): GroupView[] =>
      numbered('group', 500)
        .map((name, n) => madeUpGroup(name, { topics: { [`topic-${n}`]: 20 }, lagOf: lagOf(round, n) }))
        .sort((a, b) => (b.summary.lag ?? 0) - (a.summary.lag ?? 0)),
  },
  {
    title: 'one group with 10,000 partitions and 200 members',
    query: '?group=large',
    targets: {
      paint: { bound: 'at most', limit: 1_400 },
      update: { bound: 'at most', limit: 260 },
    },
    groups: (round: number): GroupView[] => [
      madeUpGroup('large', {
        topics: Object.fromEntries(numbered('topic', 4).map((topic) => [topic, 2_500])),
        members: numbered('member', 200),
        lagOf: lagOf(round, 0),
      }),
    ],
  },
] as const;

type Scene = (typeof SCENES)[number];

/** Times are in ms. */
interface SceneFigures extends Pick<Scene, 'title' | 'targets'> {
  readonly paint: Spread;
  readonly update: Spread;
}

interface MonitorFigures {
  readonly chromium: string;
  readonly scenes: readonly SceneFigures[];
}

/**
 * A script that runs in the browser. It sets `window.painted` to a promise, which resolves with the time at which the
 * next change to the page's table was painted.
 */
const WATCH_TABLE = `window.painted = new Promise((resolve) => {
  new MutationObserver((changes, observer) => {
    if (!changes.some(({ target }) => target.querySelector?.('tbody') ?? target.closest?.('tbody'))) return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => resolve(performance.now())));
  }).observe(document, { subtree: true, childList: true, attributes: true });
}); undefined`;

async function load(browser: Browser, url: string): Promise<{ page: Page; paintMs: number }> {
  const page = await browser.newPage({ viewport: VIEWPORT });
  await page.addInitScript(WATCH_TABLE);
  await page.goto(url);
  return { page, paintMs: Math.round(await page.evaluate<number>('painted')) };
}

/** Updates the page repeatedly, and returns how many ms the browser's main thread was busy with each update. */
async function measureUpdates(page: Page, update: (round: number) => void): Promise<number[]> {
  const session = await page.context().newCDPSession(page);
  await session.send('Performance.enable');
  const busyMs = async (): Promise<number> => {
    const { metrics } = await session.send('Performance.getMetrics');
    return 1000 * (metrics.find(({ name }) => name === 'TaskDuration')?.value ?? Number.NaN);
  };
  const times: number[] = [];
  for (let round = 1; round <= UPDATES; round += 1) {
    await delay(PAUSE_MS);
    await page.evaluate(WATCH_TABLE);
    const beforeMs = await busyMs();
    update(round);
    await page.evaluate('painted');
    times.push(Math.round((await busyMs()) - beforeMs));
  }
  return times;
}

async function measure(browser: Browser, { title, query, targets, groups }: Scene): Promise<SceneFigures> {
  const [even, odd] = [groups(0), groups(1)];
  await using monitor = await StagedMonitor.start(even);
  const url = `${monitor.url}/${query}`;
  const paints: number[] = [];
  for (let n = 0; n < LOADS; n += 1) {
    const { page, paintMs } = await load(browser, url);
    paints.push(paintMs);
    await page.close();
  }
  const { page } = await load(browser, url);
  const update = spreadOf(await measureUpdates(page, (round) => monitor.show(round % 2 === 0 ? even : odd)));
  await page.close();
  return { title, targets, paint: spreadOf(paints), update };
}

export async function measureMonitor(): Promise<MonitorFigures> {
  await using browser = await startChromium();
  const scenes: SceneFigures[] = [];
  for (const scene of SCENES) scenes.push(await measure(browser, scene));
  return { chromium: browser.version(), scenes };
}

export function monitorReport({ chromium, scenes }: MonitorFigures): Report {
  const details = [
    `Chromium ${chromium} runs without a graphics card, in a window of ${VIEWPORT.width} × ${VIEWPORT.height}. The monitor's server runs on the same`,
    'machine. It sends made-up groups with a full hour of history, and reads no cluster.',
    '',
    `- First paint: from the start of the navigation until the table with its figures is painted, in ${LOADS} new tabs with empty caches.`,
    `- Update: the main thread's time in all tasks from before an event until it is painted, with parsing and layout, in ${UPDATES} updates with pauses of ${PAUSE_MS} ms.`,
    '  Each of them changes all figures and curves, and which rows come first.',
    '',
    'The figures are the median and the range.',
    '',
    '| View | First paint, ms | Update, ms |',
    '| - | - | - |',
    ...scenes.map(
      ({ title, paint, update }) => `| ${title} | ${spreadText(paint)} | ${spreadText(update)} |`,
    ),
  ];
  return { summary: [], details, checks: scenes.flatMap(checksOf) };
}

function checksOf({ title, targets, paint, update }: SceneFigures): Check[] {
  return [
    { title: `The slowest first paint of ${title}, ms`, target: targets.paint, value: paint.max, digits: 0 },
    { title: `The slowest update of ${title}, ms`, target: targets.update, value: update.max, digits: 0 },
  ];
}
