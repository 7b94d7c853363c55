import type { Browser, Locator, Page } from 'playwright-core';

import { WAIT_LIMIT_MS, waitFor } from '../../support/waitFor';
import { startChromium } from './chromium';

/** The tab of the current test. `usePage` sets it. */
export let page: Page;

const REPORT_VIOLATIONS = `addEventListener('securitypolicyviolation', (event) => {
  console.error('violates ' + event.violatedDirective);
})`;

/**
 * Gives each test a new tab. A test fails if its page throws, opens a dialog, violates the content security policy, or
 * asks another origin for anything.
 */
export function usePage(): void {
  let browser: Browser;
  let problems: string[];

  beforeAll(async () => {
    browser = await startChromium();
  });

  afterAll(() => browser.close());

  beforeEach(async () => {
    problems = [];
    page = await browser.newPage({ viewport: { width: 1200, height: 700 } });
    page.setDefaultTimeout(WAIT_LIMIT_MS);
    await page.addInitScript(REPORT_VIOLATIONS);
    let origin: string | undefined;
    page.on('request', (request) => {
      const url = new URL(request.url());
      if (url.origin !== (origin ??= url.origin)) problems.push(`asks for ${url.href}`);
    });
    page.on('console', (message) => {
      // Some tests stop the server.
      if (message.type() === 'error' && !message.text().startsWith('Failed to load resource'))
        problems.push(message.text());
    });
    page.on('pageerror', (error) => problems.push(error.message));
    page.on('dialog', (dialog) => problems.push(`opens a dialog: ${dialog.message()}`));
  });

  afterEach(async () => {
    await page.close();
    expect(problems).toEqual([]);
  });
}

/** What the elements show, each on one line. */
export async function textsOf(elements: Locator): Promise<string[]> {
  return (await elements.allInnerTexts()).map((text) => text.replace(/\s+/g, ' ').trim());
}

/** Waits until the elements show these texts. */
export async function expectTexts(elements: Locator, expected: readonly (string | RegExp)[]): Promise<void> {
  let texts: string[] = [];
  const isRight = async (): Promise<boolean> => {
    texts = await textsOf(elements);
    return (
      texts.length === expected.length &&
      expected.every((one, n) => (typeof one === 'string' ? one === texts[n] : one.test(texts[n] ?? '')))
    );
  };
  await waitFor(isRight, { description: expected.join(' | '), details: () => texts.join(' | ') });
}

/** The cells of a column, by their class. */
export function cells(column: string): Locator {
  return page.locator(`tbody .${column}`);
}

export function groupLinks(): Locator {
  return page.getByRole('rowheader').getByRole('link');
}

export function region(name: string): Locator {
  return page.getByRole('region', { name, exact: true });
}
