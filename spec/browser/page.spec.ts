import type { GroupView, PartitionRow } from '../../lib/cli/monitor/views';
import { FaultProxy } from '../support/proxy/FaultProxy';
import { waitFor } from '../support/waitFor';
import { exampleGroups } from '../tools/docs/exampleGroups';
import { madeUpGroup, numbered } from './support/madeUpGroup';
import { StagedMonitor } from './support/StagedMonitor';
import { cells, expectTexts, groupLinks, page, region, textsOf, usePage } from './support/usePage';

/* The page with made-up figures. */

usePage();

let monitor: StagedMonitor;

beforeEach(async () => {
  monitor = await StagedMonitor.start(null);
});

afterEach(() => monitor[Symbol.asyncDispose]());

async function open(groups: readonly GroupView[], query = ''): Promise<void> {
  monitor.show(groups);
  await page.goto(`${monitor.url}/${query}`);
  await page.getByRole('table').waitFor();
}

/** Groups with a lag of three times this much. */
const groupsOf = (names: readonly string[], lag = 0): GroupView[] =>
  names.map((name) => madeUpGroup(name, { lagOf: () => lag }));
const focused = () => page.locator(':focus');
const query = (): string => new URL(page.url()).search;
const scrollY = (): Promise<number> => page.evaluate('scrollY');

/** From the search, past the six titles that sort. */
async function tabToRow(row: number): Promise<void> {
  for (let n = 0; n < 6 + row; n += 1) await page.keyboard.press('Tab');
}

it('does not call the ZooKeeper member of a group of both kinds idle', async () => {
  const view = madeUpGroup('g', {
    topics: { orders: 1 },
    members: ['a', 'b', 'c'],
    summary: { kind: 'both' },
  });
  const members = view.members.map((one) => (one.consumerId === 'c' ? { ...one, host: null } : one));
  await open([{ ...view, members }], '?group=g');
  await expectTexts(page.locator('li.member'), [/1 partition/, /Idle/, /^c Reads through ZooKeeper/]);
});

it('breaks no word of a legend at a width of 320 px', async () => {
  const members = ['billing-worker-7d9f8c6b5-x2x4q-3dfdb766-4dad-43ec-b1eb-d5ef1d0ade4b'];
  await page.setViewportSize({ width: 320, height: 700 });
  await open([madeUpGroup('g', { members, lagOf: () => 12_345 })], '?group=g');
  // A word has one rectangle for each line that it is on.
  const linesOfWords = await page.evaluate<Record<string, number>>(`Object.fromEntries(
    [...document.querySelectorAll('.legend > span')].flatMap((entry) => [...entry.childNodes])
      .filter((node) => node.nodeType === Node.TEXT_NODE)
      .flatMap((node) => [...node.data.matchAll(/\\S+/g)].map(({ 0: word, index }) => {
        const range = new Range();
        range.setStart(node, index);
        range.setEnd(node, index + word.length);
        return [word, range.getClientRects().length];
      })))`);
  expect(linesOfWords).toMatchObject({ '12.3K': 1, stalled: 1, unowned: 1 });
  expect(new Set(Object.values(linesOfWords))).toEqual(new Set([1]));
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(320);
});

it('says when a group with lag last committed, in its row and on its page', async () => {
  const groupOf = (name: string, lastCommitSeconds: number | null, lag: number, members = ['a']): GroupView =>
    madeUpGroup(name, {
      members,
      lagOf: () => lag,
      summary: { lastCommitSeconds, commitIntervalSeconds: 150 },
    });
  await open([
    groupOf('export', 51, 5),
    groupOf('new', null, 5),
    groupOf('idle', 900, 0),
    groupOf('stopped', 900, 5, []),
  ]);
  await expectTexts(cells('commits'), [
    'last commit 51 s ago, expected every 2 min 30 s',
    'no commit seen yet, expected every 2 min 30 s',
    '',
    '',
  ]);
  await groupLinks().first().click();
  await expectTexts(page.locator('.figures > div', { hasText: 'Outlook' }), [
    'Outlook Keeping up last commit 51 s ago, expected every 2 min 30 s',
  ]);
});

describe('the list', () => {
  it('says that it waits for the cluster, and then shows what is known of each group', async () => {
    await page.goto(monitor.url);
    await page.getByText('Reading the cluster…').waitFor();
    monitor.show(exampleGroups(), ['broker 2 is silent']);
    await expectTexts(page.locator('tbody tr'), [
      /^billing 2 stalled Coordinator · orders, refunds last commit 3 s ago, expected every 5 s [\d,]+ \d+ min Stalled \+\d+\/s 3 Stable$/,
      'archive ZooKeeper · audit-log 55,000 11 min Stopped +4.7/s 0 Empty',
      /^search-index ZooKeeper · products, prices last commit .* [\d,]+ \d+ s Catches up in \d+ min −\d+\/s 4 Stable$/,
      /^shipping migration: coordinator .* \d s Keeping up 6 Stable$/,
      'notifications Coordinator · orders, refunds, shipments 0 0 s Caught up 2 Stable',
    ]);
    await page.getByText('Some figures are missing or old.').click();
    await page.getByText('broker 2 is silent').waitFor();
  });

  it('does not pass off figures that are incomplete or old as good ones', async () => {
    await open([
      madeUpGroup('g', {
        summary: { isLagComplete: false, isLagSecondsComplete: false, staleSinceMs: Date.now() - 600_000 },
      }),
    ]);
    await expectTexts(page.locator('tbody :is(.badge, .lag, .age, .outlook)'), [
      /^1\d min old$/,
      '≥ 0',
      '≥ 0 s',
      'No known lag',
    ]);
  });

  it('gives the age of its oldest figures, and all ages advance without a connection', async () => {
    await page.clock.install();
    const old = madeUpGroup('old', { summary: { staleSinceMs: Date.now() - 600_000 } });
    await open([madeUpGroup('new'), old]);
    const ages = page.locator('.freshness, .badge');
    await expectTexts(ages, ['Partly live up to 10 min old', '10 min old']);
    await page.route('**/events', (route) => route.abort());
    await page.clock.fastForward('05:00');
    await expectTexts(ages, ['Offline up to 15 min old', '15 min old']);
    await page.getByText('What you see is up to 15 min old.').waitFor();

    await page.unrouteAll();
    await groupLinks().last().click();
    await expectTexts(ages, ['Not live 10 min old', '10 min old']);
  });

  it('does not say that there are no groups while it cannot list them', async () => {
    monitor.show([], ['ZooKeeper is silent'], ['zookeeper']);
    await page.goto(monitor.url);
    await expectTexts(page.locator('.empty strong'), ['The groups cannot be listed now.']);
    await expectTexts(page.locator('.freshness strong'), ['Not live']);
    monitor.show([]);
    await expectTexts(page.locator('.empty strong'), ['There are no consumer groups to show yet.']);
  });

  it('reports no zero for a list that may lack groups', async () => {
    monitor.show(groupsOf(['g']), ['ZooKeeper is silent'], ['zookeeper']);
    await page.goto(monitor.url);
    await expectTexts(page.locator('.overview'), ['at least 1 group · total lag unknown']);
  });

  it('keeps a group that a restarted monitor cannot list, until the list is complete without it', async () => {
    const stuck = madeUpGroup('stuck', { lagOf: () => 5, stalled: [0], summary: { kind: 'zookeeper' } });
    await open([stuck, ...groupsOf(['deleted', 'g'])]);
    monitor.show(groupsOf(['g']), ['ZooKeeper is silent'], ['zookeeper']);
    await expectTexts(groupLinks(), ['stuck', 'g']);
    await expectTexts(page.locator('.overview'), ['at least 2 groups · total lag ≥ 15 · 1 stalled']);
    monitor.show(groupsOf(['g']));
    await expectTexts(groupLinks(), ['g']);
  });

  it('offers the hidden groups if only they match the search', async () => {
    await open(exampleGroups(), '?hide=stopped');
    await page.getByRole('searchbox').fill('arch audit');
    await page.getByText('Only stopped groups match, and they are hidden.').waitFor();
    await page.getByRole('link', { name: 'Show 1 stopped group' }).click();
    await expectTexts(groupLinks(), ['archive']);
  });

  it('has the same search, order and filter after a visit to a group, even with a reload', async () => {
    const before = '?search=ship&sort=-lag&hide=stopped';
    await open(exampleGroups(), before);
    await groupLinks().first().click();
    await page.getByRole('link', { name: 'Partitions' }).click();
    await page.getByRole('searchbox').fill('orders');
    await page.reload();
    await page.getByRole('link', { name: 'All groups' }).click();
    await expectTexts(groupLinks(), ['shipping', 'notifications']);
    expect(query()).toBe(before);
  });

  it('puts a name without visible characters in quotes', async () => {
    await open(groupsOf([' ', '\u200B', 'a b']));
    await expectTexts(groupLinks(), ['" "', '"\u200B"', 'a b']);
  });

  it('tells a group that waits for its next commit from one that is stalled', async () => {
    await open([
      madeUpGroup('stuck', { lagOf: () => 5, stalled: [0] }),
      madeUpGroup('healthy', { lagOf: (time) => 2000 * time, summary: { verdict: 'keeping-up' } }),
    ]);
    await expectTexts(cells('catch-up'), ['Stalled', 'Keeping up']);
  });

  it('keeps colors for health, so a stuck group is not stable in green', async () => {
    const states = ['Stable', 'Rebalancing', 'Empty'] as const;
    await open(states.map((state) => madeUpGroup(state, { stalled: [0], summary: { state } })));
    const colorsOf = (selector: string): Promise<string[][]> =>
      page.evaluate(`[...document.querySelectorAll('${selector}')].map((element) =>
        [getComputedStyle(element).color, getComputedStyle(element, '::before').backgroundColor])`);
    const [neutral] = await colorsOf('.detail');
    expect(await colorsOf('.state')).toEqual([neutral, neutral, neutral]);
  });

  it('tells which topics count for the lag although no member subscribes to them', async () => {
    await open([madeUpGroup('g', { summary: { unsubscribed: ['a', 'b'] } }), madeUpGroup('other')]);
    const badges = page.locator('.badge');
    expect(await textsOf(badges)).toEqual(['2 topics not subscribed']);
    expect(await badges.getAttribute('title')).toBe('The lag includes a, b, which no member subscribes to.');
  });

  it('is searched by group and topic, and the URL keeps the search', async () => {
    await open(exampleGroups());
    await page.getByRole('searchbox').fill('SHIP');
    await expectTexts(groupLinks(), ['shipping', 'notifications']);
    await page.getByRole('status').getByText('2 of 5 groups').waitFor();
    expect(query()).toBe('?search=SHIP');
    await page.reload();
    await expectTexts(groupLinks(), ['shipping', 'notifications']);
    await page.getByRole('searchbox').fill('ship nothing');
    await page.getByRole('link', { name: 'Show all groups' }).click();
    expect(await groupLinks().count()).toBe(5);
    expect(await page.getByRole('searchbox').inputValue()).toBe('');
  });

  it('counts stalled groups, hides stopped ones, and is sorted by its titles', async () => {
    await open(exampleGroups());
    await expectTexts(page.locator('.overview'), [/ 1 stalled · none falling behind · hide 1 stopped$/]);
    await page.getByRole('link', { name: 'hide 1 stopped' }).click();
    for (const [sort, members] of [
      ['sort=-members&', '6 4 3 2'],
      ['sort=members&', '2 3 4 6'],
      ['', '3 4 6 2'],
    ] as const) {
      await page.getByRole('link', { name: 'Members' }).click();
      await expectTexts(cells('size'), members.split(' '));
      expect(query()).toBe(`?${sort}hide=stopped`);
    }
  });

  it('comes in pages, and a search starts at the first', async () => {
    const names = numbered('group', 120);
    await open(groupsOf(names));
    await page.getByRole('link', { name: 'Next' }).click();
    await expectTexts(groupLinks(), names.slice(25, 50));
    expect(query()).toBe('?groups=2');
    await page.getByRole('searchbox').fill('group');
    await expectTexts(groupLinks(), names.slice(0, 25));
    await page.goto(`${monitor.url}/?groups=99`);
    await expectTexts(groupLinks(), names.slice(100));
  });
});

describe('a group', () => {
  it('shows its findings, its setup, and which partitions nobody reads', async () => {
    const finding = { code: 'stale-node', message: 'A node is left.', command: 'delete /a' } as const;
    const plan = { members: ['a', 'b'], unowned: [2], stalled: [1], lagOf: () => 400, findings: [finding] };
    const summary = { protocol: 'consumer', migrationPhase: 'finished' } as const;
    await open([madeUpGroup('g', { ...plan, summary })], '?group=g');
    expect(await textsOf(page.locator('.title .badge'))).toEqual([
      '1 unowned',
      '1 stalled',
      '1 finding',
      'migration: finished',
    ]);
    expect(await textsOf(region('Findings').getByRole('listitem'))).toEqual([
      'stale-node A node is left. delete /a',
    ]);
    expect(await textsOf(region('Setup').locator('dd'))).toEqual([
      'Coordinator',
      'consumer (KIP-848)',
      'Kafka',
      'roundrobin',
      'orders',
      'finished Nothing is left in ZooKeeper.',
    ]);
    expect(await textsOf(page.locator('.nobody'))).toEqual(['Nobody 1 partition · lag 400 orders 2']);
    expect(await textsOf(cells('subject'))).toEqual([
      'orders 1 stalled for 10 s',
      'orders 2 unowned',
      'orders 0',
    ]);
  });

  it('sorts its partitions, and does not say "Findings: none" while it is stalled', async () => {
    await open([madeUpGroup('g', { lagOf: (_, n) => n })], '?group=g&sort=lag');
    await expectTexts(cells('lag'), ['0', '1', '2']);
    await region('Setup').getByText('Findings').waitFor();
    monitor.show([madeUpGroup('g', { stalled: [0] })]);
    await expectTexts(page.locator('.outlook'), ['Stalled']);
    expect(await region('Setup').getByText('Findings').count()).toBe(0);
  });

  it('tells who owns a partition, and what a member owns', async () => {
    await open(
      [madeUpGroup('g', { topics: { orders: 30, refunds: 30 }, members: numbered('m', 20) })],
      '?group=g',
    );
    for (const search of ['refunds 2', 'refunds-2']) {
      await page.getByRole('searchbox').fill(search);
      await expectTexts(cells('owner'), ['m-13']);
    }
    await region('Members').getByRole('link', { name: 'm-1', exact: true }).click();
    await expectTexts(cells('subject'), ['orders 0', 'orders 20', 'refunds 10']);
    await expectTexts(focused(), ['Partitions']);
    expect(query()).toBe('?group=g&search=m-1');
  });

  it.each([
    ['2024', ['2024 0', '2024 1']],
    ['2024 1', ['2024 1']],
    ['1999', ['log-1999 0']],
    ['wide-', ['wide 0', 'wide 1']],
    ['1', ['2024 1', 'wide 1']],
  ])('finds its partitions by the search "%s"', async (search, found) => {
    await open([madeUpGroup('g', { topics: { 2024: 2, 'log-1999': 1, wide: 2 } })], '?group=g');
    await page.getByRole('searchbox').fill(search);
    await expectTexts(cells('subject'), found);
  });

  it('marks members that are away, and classic ones in a group of the new protocol', async () => {
    const groupOf = (protocol: 'classic' | 'consumer'): GroupView => {
      const view = madeUpGroup('g', { members: ['a', 'b', 'c'], summary: { protocol } });
      const members = view.members.map((member, n) => ({
        ...member,
        protocol: n === 0 ? 'classic' : protocol,
        isAway: n === 1,
      }));
      return { ...view, members };
    };
    const marks = page.locator('.member :is(h3, .badge)');
    await open([groupOf('consumer')], '?group=g');
    expect(await textsOf(marks)).toEqual(['a', 'classic', 'b', 'away', 'c']);
    monitor.show([groupOf('classic')]);
    await expectTexts(marks, ['a', 'b', 'away', 'c']);
  });

  it('shortens a long owner to one line, and gives all of it to the keyboard and to screen readers', async () => {
    const id = 'billing-worker-3dfdb766-4dad-43ec-b1eb-d5ef1d0ade4b';
    await page.setViewportSize({ width: 1280, height: 700 });
    await open([madeUpGroup('g', { members: [id, 'short'] })], '?group=g');
    const heightOf = async (name: string): Promise<number> =>
      (await cells('owner').getByRole('link', { name, exact: true }).first().boundingBox())?.height ??
      Number.NaN;
    const isEndVisible = `(() => {
      const link = document.querySelector('tbody .owner a');
      return link.scrollWidth <= link.clientWidth;
    })()`;
    const lineHeight = await heightOf('short');
    expect(await heightOf(id)).toBeCloseTo(lineHeight);
    expect(await page.evaluate(isEndVisible)).toBe(true);

    await page.keyboard.type('/');
    await tabToRow(1);
    expect(await textsOf(focused())).toEqual([id]);
    expect(await heightOf(id)).toBeGreaterThan(lineHeight);
    await page.keyboard.press('Enter');
    await expectTexts(cells('subject'), ['orders 0', 'orders 2']);
    expect(await page.getByRole('searchbox').inputValue()).toBe(id);
  });
});

describe('the keyboard', () => {
  it('leads from the search to a group, and back to the same place', async () => {
    await open(groupsOf([...numbered('group', 40), 'other']));
    await page.keyboard.type('/group');
    await tabToRow(20);
    await expectTexts(focused(), ['group-20']);
    const before = await scrollY();
    expect(before).toBeGreaterThan(0);

    await page.keyboard.press('Enter');
    await expectTexts(page.locator('h1:focus'), ['group-20']);
    expect(await scrollY()).toBe(0);
    await page.goBack();
    await expectTexts(page.locator('a:focus'), ['group-20']);
    expect([query(), await scrollY()]).toEqual(['?search=group', before]);
    expect(await page.getByRole('searchbox').inputValue()).toBe('group');
  });

  it('keeps its place during updates, and the rows keep theirs until it leaves them', async () => {
    const names = numbered('group', 60);
    await open(groupsOf(names));
    await page.getByRole('link', { name: 'group-3', exact: true }).focus();
    await page.keyboard.press('Tab');
    await page.evaluate('scrollTo(0, 200)');
    monitor.show(groupsOf(names.toReversed(), 1));
    await expectTexts(cells('lag').first(), ['3']);
    expect([await textsOf(focused()), await scrollY()]).toEqual([['group-4'], 200]);
    expect(await textsOf(groupLinks())).toEqual(names.slice(0, 25));

    await page.keyboard.type('/gup');
    await page.keyboard.press('ArrowLeft');
    await page.keyboard.press('ArrowLeft');
    await page.keyboard.type('r');
    monitor.show(groupsOf(names.toReversed(), 2));
    await page.getByText('total lag 360').waitFor();
    await page.keyboard.type('o');
    await expectTexts(groupLinks(), names.toReversed().slice(0, 25));
    expect(query()).toBe('?search=group');
  });

  it('holds the rows only for a while, and says so at any width', async () => {
    const hint = page.getByText('Sorting waits while you move in the table.');
    await page.setViewportSize({ width: 400, height: 700 });
    await page.clock.install();
    await open(groupsOf(['a', 'b']));
    await page.keyboard.type('/');
    await tabToRow(1);
    monitor.show(groupsOf(['b', 'a']));
    await hint.waitFor();
    expect(await textsOf(groupLinks())).toEqual(['a', 'b']);
    await page.clock.runFor(11_000);
    await expectTexts(groupLinks(), ['b', 'a']);
    expect([await textsOf(focused()), await hint.count()]).toEqual([['a'], 0]);
  });

  it('stays on the owner of the same partition when another one becomes the worst', async () => {
    const group = madeUpGroup('g', { topics: { t: 2 }, members: ['a', 'b'], lagOf: (_, n) => 7 * n });
    await page.clock.install();
    await open([madeUpGroup('g', { topics: { t: 2 }, members: ['a', 'b'] })], '?group=g');
    await page.keyboard.type('/');
    await tabToRow(1);
    monitor.show([group]);
    await expectTexts(cells('lag'), ['0', '7']);
    expect(await textsOf(focused())).toEqual(['a']);

    await page.clock.runFor(11_000);
    await expectTexts(cells('subject'), ['t 1', 't 0']);
    expect(await textsOf(focused())).toEqual(['a']);
  });

  it('holds the rows in place, and adds one, when the stores of a partition begin to differ', async () => {
    const group = madeUpGroup('g', { topics: { t: 2 } });
    const row = (
      partition: number,
      lag: number,
      store: GroupView['store'],
      marks: PartitionRow[9] = [],
    ): PartitionRow => ['t', partition, 0, 9 - lag, 9, lag, 1, 0, store, marks, null, group.summary.curve];
    const differing = [row(0, 1, 'kafka', ['stores-differ']), row(0, 2, 'zookeeper', ['stores-differ'])];
    await open([{ ...group, partitions: [row(0, 0, 'both'), row(1, 0, 'both')] }], '?group=g');
    await page.keyboard.type('/');
    await tabToRow(1);
    monitor.show([{ ...group, partitions: [row(1, 7, 'both'), ...differing] }]);
    await page.locator('tbody .lag', { hasText: '7' }).waitFor();
    expect(await textsOf(cells('lag'))).toEqual(['1', '7', '2']);
  });

  it('keeps the focus on a member that changes its place', async () => {
    await open([madeUpGroup('g', { members: ['a', 'b', 'c'] })], '?group=g');
    await region('Members').getByRole('link', { name: 'c', exact: true }).focus();
    monitor.show([madeUpGroup('g', { members: ['c', 'b', 'a'] })]);
    await expectTexts(page.locator('.member h3'), ['c', 'b', 'a']);
    expect(await textsOf(focused())).toEqual(['c']);
  });
});

it('keeps the scroll position when the rows change their order', async () => {
  const names = numbered('group', 25);
  await open(groupsOf(names));
  await page.evaluate('scrollTo(0, 500)');
  const lastFirst = [...names.slice(-1), ...names.slice(0, -1)];
  monitor.show(groupsOf(lastFirst));
  await expectTexts(groupLinks(), lastFirst);
  await page.evaluate('new Promise(requestAnimationFrame)');
  expect(await scrollY()).toBe(500);
});

it.each(['', '?group='])('fits on a phone, also with long names (/%s)', async (start) => {
  const long = 'x'.repeat(200);
  const findings = [{ code: 'unowned', message: long, command: long } as const];
  const summary = { deleted: [long], staleSinceMs: Date.now() - 600_000 };
  await page.setViewportSize({ width: 320, height: 600 });
  await open(
    [
      madeUpGroup(long, { topics: { [long]: 3 }, members: [long], lagOf: () => 1e9, findings, summary }),
      madeUpGroup('current'),
    ],
    start && start + long,
  );
  const beyondTheEdge = `[...document.querySelectorAll('body *:not(thead *, .u-cursor-x)')]
    .filter((element) => element.getBoundingClientRect().right > 320).map((element) => element.outerHTML.slice(0, 80))`;
  expect(await page.evaluate(beyondTheEdge)).toEqual([]);
});

it('keeps the text of each button on one line on a phone', async () => {
  await page.setViewportSize({ width: 320, height: 600 });
  await open([madeUpGroup('g', { topics: { orders: 1200 } })], '?group=g&partitions=49');
  // A larger font than the default makes the buttons too wide for one row, whichever fonts are installed.
  await page.evaluate(`document.documentElement.style.fontSize = '20px'`);
  const broken = `[...document.querySelectorAll('.button')].filter((button) => {
    const text = new Range();
    text.selectNodeContents(button);
    return text.getClientRects().length > 1 || button.getBoundingClientRect().right > 320;
  }).map((button) => button.textContent)`;
  expect(await textsOf(page.locator('.button'))).toEqual([
    'Members',
    'Partitions',
    'Changes',
    'Previous',
    'Next',
  ]);
  expect(await page.evaluate(broken)).toEqual([]);
});

it("opens a group from anywhere in its row on a phone, and drops the chart's readout on leaving it", async () => {
  const readout = region('Lag, last hour').locator('.legend > span').first();
  await page.setViewportSize({ width: 390, height: 900 });
  await open(groupsOf(['a', 'b'], 5));
  const lag = await cells('lag').first().boundingBox();
  await page.mouse.click((lag?.x ?? 0) + 5, (lag?.y ?? 0) + 5);
  await expectTexts(page.locator('h1'), ['a']);

  // A tap sends `mouseenter` and `mousemove`, but no `mouseleave`.
  const plot = page.locator('.u-over');
  const { x = 0, y = 0 } = (await plot.boundingBox()) ?? {};
  await plot.dispatchEvent('mouseenter');
  await plot.dispatchEvent('mousemove', { clientX: x + 50, clientY: y + 50, movementX: 1 });
  await expectTexts(readout, [/^15 at /]);
  expect(
    await page.evaluate(`getComputedStyle(document.querySelector('.u-cursor-x')).borderRightStyle`),
  ).toBe('solid');
  await page.getByRole('link', { name: 'All groups' }).click();
  await groupLinks().last().click();
  await plot.waitFor();
  expect(await textsOf(readout)).toEqual(['']);
});

it('follows the color scheme, also in the chart', async () => {
  await open(exampleGroups(), '?group=billing');
  await page.locator('canvas').waitFor();
  const look = (): Promise<string[]> =>
    page.evaluate(`[getComputedStyle(document.body).color, document.querySelector('canvas').toDataURL()]`);
  const light = await look();
  await page.emulateMedia({ colorScheme: 'dark' });
  const dark = await waitFor(async () => ((await look())[1] === light[1] ? null : look()), {
    description: 'a new chart',
  });
  expect(dark[0]).not.toBe(light[0]);
});

describe('the connection', () => {
  const freshness = () => page.locator('.freshness strong');

  it('is replaced when it has gone silent', async () => {
    await using proxy = await FaultProxy.to({ host: '127.0.0.1', port: monitor.port });
    monitor.show(groupsOf(['before']));
    await page.clock.install();
    await page.goto(`http://${proxy.address}`);
    await expectTexts(groupLinks(), ['before']);
    proxy.blackHole();
    await page.clock.fastForward('03:00');
    await expectTexts(page.locator('.freshness'), ['Offline 3 min old']);
    monitor.show(groupsOf(['after']));
    proxy.heal();
    await expectTexts(groupLinks(), ['after']);
    await expectTexts(freshness(), ['Live']);
  });

  it('is not called live while a frozen monitor sends nothing for the next view', async () => {
    await open(groupsOf(['g']));
    await page.route('**/events*', () => undefined);
    await groupLinks().first().click();
    await expectTexts(page.locator('.freshness'), ['Connecting']);
  });

  it('may be lost, and the other views still have their figures', async () => {
    await open(groupsOf(['seen', 'unseen'], 2), '?group=seen');
    await page.getByRole('link', { name: 'All groups' }).click();
    await expectTexts(cells('lag'), ['6', '6']);
    await page.route('**/events*', (route) => route.abort());
    await groupLinks().first().click();
    await expectTexts(cells('lag'), ['2', '2', '2']);
    await page.goBack();
    await expectTexts(cells('lag'), ['6', '6']);
    await groupLinks().last().click();
    await expectTexts(page.locator('.figures .value').first(), ['6']);
    await expectTexts(page.locator('.freshness'), [/^Offline \d+ s old$/]);
    await page.unrouteAll();
    await expectTexts(cells('lag'), ['2', '2', '2']);
  });

  it('is tried again after a refusal', async () => {
    await page.route('**/events', (route) => route.fulfill({ status: 503 }));
    monitor.show(groupsOf(['g']));
    await page.goto(monitor.url);
    await page.getByText('No figures yet.').waitFor();
    await page.unrouteAll();
    await expectTexts(groupLinks(), ['g']);
    expect(await textsOf(freshness())).toEqual(['Live']);
  });

  it('that lacks the right password asks for a reload', async () => {
    await page.route('**/events', (route) => route.fulfill({ status: 401 }));
    await page.goto(monitor.url);
    await expectTexts(page.locator('.notice'), [/does not accept the password. Reload the page/]);
  });

  it('brings a view that comes in many pieces, with characters of several bytes', async () => {
    const error = '€'.repeat(1_000_000);
    await open([madeUpGroup('g', { errors: [error] })], '?group=g');
    expect((await page.locator('.notice li').textContent()) === error).toBe(true);
  });

  it('works if the URL of the page has a password', async () => {
    monitor.show(groupsOf(['g']));
    await page.goto(monitor.url.replace('//', '//me:sesame@'));
    await expectTexts(groupLinks(), ['g']);
  });

  it('is closed while the tab is hidden', async () => {
    const setHidden = (value: boolean): Promise<unknown> =>
      page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${value}, configurable: true });
        document.dispatchEvent(new Event('visibilitychange'))`);
    await open(groupsOf(['before']));
    const [closed] = await Promise.all([page.waitForEvent('requestfailed'), setHidden(true)]);
    expect(closed.url()).toBe(`${monitor.url}/events`);
    monitor.show(groupsOf(['after']));
    await setHidden(false);
    await expectTexts(groupLinks(), ['after']);
  });
});
