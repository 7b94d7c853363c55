import type { ConnectorConfig } from '../../../lib';
import { silentLogger } from '../../../lib/common/logger';
import { DrainTimeout, shortestDrain, warnOfSlowServers } from '../../../lib/consumption/DrainTimeout';
import { configOf, contextOf } from '../fetch/support/parts';

const MIGRATING = { 'group.membership': 'migrating', 'bootstrap.servers': 'none:9092' } as const;
const NEVER = new AbortController().signal;
const answer = (isForeign: boolean) => (): Promise<boolean> => Promise.resolve(isForeign);

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

function make(settings: Partial<ConnectorConfig>, hasForeignMembers: () => Promise<boolean>) {
  const startMs = performance.now();
  const now = (): number => performance.now() - startMs;
  const warnings: [number, string][] = [];
  const closing = new AbortController();
  const context = contextOf({
    config: configOf(settings),
    logger: { ...silentLogger, warn: (text) => warnings.push([now(), text]) },
    signal: closing.signal,
  });
  const timeout = new DrainTimeout(context, hasForeignMembers);
  /** Lets a wait for work that never finishes run out. */
  const runOut = async (spentMs = 0): Promise<{ tookMs: number; name: string }> => {
    const ended = timeout.elapse('the work', spentMs, NEVER).then(({ name }) => ({ tookMs: now(), name }));
    await jest.runAllTimersAsync();
    return ended;
  };
  return { context, timeout, closing, warnings, runOut };
}

describe('the drain timeout of a ZooKeeper group', () => {
  it('is 25 s by default', async () => {
    const { runOut, warnings } = make({}, answer(false));
    expect(await runOut()).toEqual({ tookMs: 25_000, name: 'rebalance.drain.timeout.ms (25000)' });
    expect(warnings).toEqual([]);
  });

  it('is 2 s beside a foreign member', async () => {
    const { tookMs, name } = await make({}, answer(true)).runOut();
    expect(tookMs).toBe(2_000);
    expect(name).toMatch(/^2000 ms.*Scala/);
  });

  it('ends within half a second if a foreign member joins later', async () => {
    let hasJoined = false;
    setTimeout(() => (hasJoined = true), 8_100);
    expect((await make({}, () => Promise.resolve(hasJoined)).runOut()).tookMs).toBe(8_500);
  });

  it.each([0, 100, 25_000, 60_000])('is %i ms beside a foreign member if the user says so', async (ms) => {
    const { runOut } = make({ 'rebalance.drain.timeout.ms': ms }, answer(true));
    expect((await runOut()).tookMs).toBe(ms);
  });

  it('counts the time that has already been spent', async () => {
    expect((await make({}, answer(false)).runOut(5_000)).tookMs).toBe(20_000);
  });

  it.each([
    ['fails', (): Promise<boolean> => Promise.reject(new Error('connection lost'))],
    ['never answers', (): Promise<boolean> => new Promise(() => undefined)],
  ])('stays 25 s if ZooKeeper %s', async (_, hasForeignMembers) => {
    const { tookMs } = await make({}, hasForeignMembers).runOut();
    expect(Math.round(tookMs / 1_000)).toBe(25);
  });

  it.each([
    { pollMs: 300_000, longest: 25_000, shortest: 2_000 },
    { pollMs: 12_000, longest: 4_000, shortest: 2_000 },
    { pollMs: 3_000, longest: 1_000, shortest: 1_000 },
  ])('fits a max.poll.interval.ms of $pollMs while the group migrates', ({ pollMs, longest, shortest }) => {
    const { timeout, context } = make({ ...MIGRATING, 'max.poll.interval.ms': pollMs }, answer(false));
    expect([timeout.longest.ms, shortestDrain(context.config).ms]).toEqual([longest, shortest]);
  });
});

describe('a shutdown', () => {
  it.each([{}, { 'rebalance.drain.timeout.ms': 60_000 }])(
    'names the code that it waits for once, after 2 s, with the settings %j',
    async (settings) => {
      const { closing, runOut, warnings } = make(settings, answer(false));
      closing.abort();
      await runOut();
      expect(warnings).toEqual([
        [2_000, expect.stringMatching(/^shutdown\(\) is still waiting for the work/)],
      ]);
    },
  );

  it('names the servers when it has waited for them for 2 s, not counting the wait for the application', async () => {
    const { context, timeout, runOut, warnings } = make(
      { 'rebalance.drain.timeout.ms': 1_500 },
      answer(false),
    );
    void warnOfSlowServers(context, timeout, NEVER);
    await runOut();
    expect(warnings).toEqual([[3_500, expect.stringContaining('still waiting for the servers')]]);
  });
});
