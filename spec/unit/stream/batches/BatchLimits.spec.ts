import { silentLogger } from '../../../../lib/common/logger';
import { BatchLimits, type BatchResult, type BatchSizes } from '../../../../lib/stream/batches/BatchLimits';
import { Draw } from '../../../support/Draw';
import { useStoppedClock } from '../support/stoppedClock';

const TIMES = { dangerousMs: 750, drainMs: 2_000, drainLimit: 'the drain timeout', pollMs: 300_000 };
const DEFAULT_SIZES = { minMessages: 1, maxMessages: 1_000, isChosen: false, isInWindow: false };
const CHOSEN_SIZES = { ...DEFAULT_SIZES, isChosen: true };

type Work = (size: number, index: number) => Partial<BatchResult>;
type Duration = (size: number, index: number) => number;

interface Reading {
  readonly sizes?: BatchSizes;
  readonly partitions?: number;
  /** How many messages a partition has, and how many of them one fetch returns. */
  readonly backlog?: number;
  readonly fetched?: number;
}

let limits: BatchLimits;
let warnings: string[];

useStoppedClock();
beforeEach(() => {
  restart();
  // One quick batch ends the slow start, so that a test begins with batches of the full size.
  sizesOf(1, () => ({}));
});

function restart(times = TIMES): void {
  warnings = [];
  limits = new BatchLimits(times, { ...silentLogger, warn: (text) => warnings.push(text) });
}

const waits =
  (msOf: Duration): Work =>
  (size, index) => ({ tookMs: msOf(size, index) });
const blocks =
  (msOf: Duration): Work =>
  (size, index) => ({ blockedMs: msOf(size, index) });
const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0);

/** Processes `count` batches, of each partition in turn, and returns their sizes. */
function sizesOf(count: number, work: Work, reading: Reading = {}): number[] {
  const { sizes = DEFAULT_SIZES, partitions = 1, backlog = Infinity, fetched = backlog } = reading;
  return Array.from({ length: count }, (_, index) => {
    const at = { topic: 't', partition: index % partitions };
    const size = Math.min(fetched, limits.sizeFor(at, sizes));
    const started = limits.start(at, size, backlog, sizes);
    const { blockedMs = 0, tookMs = blockedMs, isComplete = true, isLeftOut = false } = work(size, index);
    jest.advanceTimersByTime(tookMs);
    limits.end(started, { tookMs, blockedMs, isComplete, hasMarked: false, isLeftOut });
    return size;
  });
}

describe('the first batches of a process', () => {
  beforeEach(() => restart());

  it.each<[string, Work, number[]]>([
    ['quick work', waits(() => 1), [32, 1_000, 1_000]],
    ['work on single messages', waits((size) => 2 * size), [32, 400, 800]],
    ['a fixed cost', waits(() => 900), [32, 64, 128, 256, 512, 1_000]],
    ['work that is too slow', waits((size) => 50 * size), [32, 32, 16, 20, 20]],
    ['work that fails', () => ({ isComplete: false }), [32, 32, 32]],
  ])('follow the measured time of %s', (_, work, sizes) => {
    expect(sizesOf(sizes.length, work)).toEqual(sizes);
  });

  it('are small in each topic', () => {
    sizesOf(2, () => ({}));
    expect(limits.sizeFor({ topic: 'u', partition: 0 }, DEFAULT_SIZES)).toBe(32);
  });

  it('have a size that the user has chosen', () => {
    expect(sizesOf(1, () => ({}), { sizes: CHOSEN_SIZES })).toEqual([1_000]);
    restart();
    expect(sizesOf(1, () => ({}), { sizes: { ...DEFAULT_SIZES, minMessages: 300 } })).toEqual([300]);
    restart({ ...TIMES, drainMs: Infinity });
    expect(sizesOf(1, () => ({}))).toEqual([1_000]);
  });

  it('do not jump to a size that fits the drain timeout, but would block until the session is lost', () => {
    restart({ ...TIMES, drainMs: 25_000 });
    expect(
      sizesOf(
        4,
        blocks((size) => 20 * size),
      ),
    ).toEqual([32, 64, 18, 18]);
  });

  it.each([0, 0.25, 0.5, 1])(
    'stay small if some messages are expensive, and a call costs %f ms',
    (callMs) => {
      let offset = 0;
      const messageMs = (): number => (++offset % 300 === 0 && offset > 800 ? 800 : 1);
      const sizes = sizesOf(
        150,
        blocks((size) => callMs + sum(Array.from({ length: size }, messageMs))),
      );
      expect(Math.max(...sizes.slice(3))).toBeLessThan(400);
    },
  );

  describe.each([1, 12])('on %i partitions', (partitions) => {
    it.each<[string, Duration]>([
      ['just over the limit', () => 1_050],
      ['of 30 s', () => 30_000],
      ['that also cost time per row', (size) => 200 + 10 * size],
    ])('reach nine tenths of the speed of bulk inserts %s', (_, msOf) => {
      const sizes = sizesOf(1_000, waits(msOf), { partitions });
      const speedOf = (all: number[]): number => sum(all) / sum(all.map(msOf));
      expect(speedOf(sizes) / speedOf(sizes.map(() => 1_000))).toBeGreaterThan(0.9);
    });

    it.each([
      [8_000, 800],
      [30_000, 990],
    ])('grow without a warning if the first call takes %i ms, and all others %i ms', (firstMs, ms) => {
      const sizes = sizesOf(
        7,
        waits((_, index) => (index === 0 ? firstMs : ms)),
        { partitions },
      );
      expect([sizes, warnings]).toEqual([[32, 32, 64, 128, 256, 512, 1_000], []]);
    });
  });
});

describe('batches that block the event loop', () => {
  const fixed = blocks(() => 800);

  it('grow again only in the partition that is fast, and do not limit other topics', () => {
    const work = blocks((size, index) => (index % 2 === 0 ? 7.5 * size : 1));
    expect(sizesOf(6, work, { partitions: 2 })).toEqual([1_000, 50, 50, 100, 50, 200]);
    expect(limits.sizeFor({ topic: 'u', partition: 0 }, CHOSEN_SIZES)).toBe(1_000);
  });

  it('shrink only about five times in a hundred batches if shrinking does not help', () => {
    expect(sizesOf(200, fixed).filter((size) => size < 1_000)).toEqual([
      468, 219, 102, 47, 22, 468, 219, 102, 47, 22,
    ]);
  });

  it('return to their size if other code blocks during every second batch', () => {
    const work = blocks((_, index) => (index % 2 === 0 ? 1_500 : 0));
    expect(sizesOf(100, work, { sizes: CHOSEN_SIZES }).slice(11)).toEqual(Array(89).fill(1_000));
  });

  it('grow to the full size if batches of one message have blocked just as long', () => {
    sizesOf(3, fixed, { backlog: 1 });
    expect(sizesOf(14, fixed).at(-1)).toBe(1_000);
  });

  it('grow back after one long block, if the others take 600 ms whatever their size', () => {
    sizesOf(
      1,
      blocks(() => 2_000),
      { backlog: 5 },
    );
    const sizes = sizesOf(
      40,
      blocks(() => 600),
    );
    expect([sizes[0], sizes.at(-1)]).toEqual([1, 1_000]);
  });

  it('return to the full size if batches of minMessages block just as long', () => {
    const sizes = { ...DEFAULT_SIZES, minMessages: 300 };
    expect(sizesOf(6, fixed, { sizes })).toEqual([1_000, 468, 300, 300, 300, 1_000]);
  });

  it('keep most of their size if a fixed cost varies', () => {
    const draw = new Draw(1);
    expect(
      sum(
        sizesOf(
          500,
          blocks(() => 700 + draw.number(400)),
          { sizes: CHOSEN_SIZES },
        ),
      ) / 500,
    ).toBeGreaterThan(900);
  });

  it('stay small if some messages are expensive', () => {
    let offset = 0;
    const work = blocks((size) => sum(Array.from({ length: size }, () => (++offset % 300 === 0 ? 800 : 1))));
    expect(Math.max(...sizesOf(500, work).slice(1))).toBeLessThan(400);
  });

  it('do not grow because single ones block longer than expected', () => {
    const work = blocks((size, index) => 3 * size + (index % 2) * 250);
    expect(sizesOf(10, work).slice(1)).toEqual(Array(9).fill(125));
  });

  it('stay at one message if each message blocks', () => {
    expect(
      sizesOf(
        6,
        blocks((size) => 800 * size),
      ),
    ).toEqual([1_000, 1, 2, 1, 1, 1]);
  });

  it('shrink again if they start to block much longer', () => {
    sizesOf(7, fixed);
    expect(
      sizesOf(
        3,
        blocks((size) => 3 * size),
      ),
    ).toEqual([1_000, 125, 125]);
  });

  it.each(['after', 'during'])(
    'stay smaller if the session is lost %s a block that was considered harmless',
    (when) => {
      sizesOf(7, fixed);
      jest.advanceTimersByTime(40_000);
      sizesOf(1, () => {
        if (when === 'during') limits.sessionLost();
        return { blockedMs: 800 };
      });
      if (when === 'after') limits.sessionLost();
      expect(Math.max(...sizesOf(20, fixed))).toBe(468);
    },
  );

  it('shrink for a session that is shorter than the earlier ones', () => {
    const work = blocks((size) => size / 2);
    expect(sizesOf(2, work)).toEqual([1_000, 1_000]);
    limits.sessionStarted(250);
    expect(sizesOf(2, work)).toEqual([1_000, 250]);
  });

  it('do not shrink if the session is lost much later', () => {
    sizesOf(7, fixed);
    jest.advanceTimersByTime(40_000);
    limits.sessionLost();
    expect(sizesOf(1, fixed)).toEqual([1_000]);
  });
});

describe('slow batches', () => {
  const perMessage = waits((size) => 50 * size);

  it.each<[string, Work, Reading]>([
    ['is not full', perMessage, { backlog: 999 }],
    ['has failed', () => ({ tookMs: 50_000, isComplete: false }), {}],
    ['has the size that the user has chosen', perMessage, { sizes: CHOSEN_SIZES }],
  ])('do not shrink after a batch that %s', (_, work, reading) => {
    sizesOf(1, work, reading);
    expect(sizesOf(1, perMessage)).toEqual([1_000]);
  });

  it.each([0, 5])('soon return to the full size for bulk inserts if call %i is an outlier', (slowIndex) => {
    const sizes = sizesOf(
      40,
      waits((size, index) => (index === slowIndex ? 5_000 : 800 + 0.7 * size)),
    );
    expect(sizes.slice(20)).toEqual(Array(20).fill(1_000));
  });

  it('also shrink if they are limited by the fetch size rather than by maxMessages', () => {
    expect(sizesOf(3, perMessage, { fetched: 200 })).toEqual([200, 16, 20]);
  });

  it('stay below the size that exceeded max.poll.interval.ms, even if the limit for the drain timeout is lifted', () => {
    const work: Work = (size) => ({ tookMs: 100_000 + 300 * size, isLeftOut: size > 666 });
    const [first, ...later] = sizesOf(100, work);
    expect([first, Math.max(...later), later.at(-1)]).toEqual([1_000, 375, 375]);
    expect(
      sizesOf(
        3,
        waits(() => 1),
      ),
    ).toEqual([375, 750, 1_000]);
  });

  describe.each([1, 12])('on %i partitions', (partitions) => {
    it.each<[string, Duration]>([
      ['just over the limit', () => 1_050],
      ['of 30 s', () => 30_000],
      ['of varying length', (_, index) => 300 + ((index * 617) % 1_300)],
      ['with occasional slow calls', (_, index) => (index % 31 === 30 ? 5_000 : 600)],
      ['that also cost time per row', (size) => 200 + 10 * size],
    ])('keep nine tenths of the speed of bulk inserts %s', (_, msOf) => {
      const sizes = sizesOf(1_000, waits(msOf), { partitions });
      const speedOf = (all: number[]): number => sum(all) / sum(all.map(msOf));
      expect(speedOf(sizes) / speedOf(sizes.map(() => 1_000))).toBeGreaterThan(0.9);
    });

    it.each<[string, Duration]>([
      ['600 ms', (_, index) => (index === 0 ? 30_000 : 600)],
      ['990 ms', (_, index) => (index === 0 ? 30_000 : 990)],
      ['500 ms and 2 ms per row', (size, index) => (index === 0 ? 5_000 : 500 + 2 * size)],
    ])('grow back after one slow call, if the others take %s', (_, msOf) => {
      const sizes = sizesOf(800, waits(msOf), { partitions });
      expect(sizes[1]).toBeLessThan(200);
      expect(sum(sizes.slice(-100)) / 100).toBeGreaterThan(950);
    });

    it.each<[string, Duration, number]>([
      ['has occasional slow calls', (size, index) => 50 * size + (index % 50 === 49 ? 20_000 : 0), 1],
      ['becomes slower', (size, index) => (index < 50 ? 10 : 50) * size, 2],
    ])('stay small if work on single messages %s', (_, msOf, wholeBatches) => {
      const sizes = sizesOf(1_000, waits(msOf), { partitions });
      expect(sizes.filter((size) => size > 100)).toHaveLength(wholeBatches);
    });
  });
});

describe('batches that used to be very quick', () => {
  beforeEach(
    () =>
      void sizesOf(
        20,
        waits(() => 1),
      ),
  );

  it('shrink once they become slow', () => {
    expect(
      sizesOf(
        3,
        waits((size) => 10 * size),
      ),
    ).toEqual([1_000, 80, 100]);
  });

  it('grow back after a single slow one', () => {
    expect(
      sizesOf(
        4,
        waits((_, index) => (index === 0 ? 3_200 : 1)),
      ),
    ).toEqual([1_000, 250, 500, 1_000]);
  });
});

describe.each([1, 12])('the warning about slow batches on %i partitions', (partitions) => {
  it.each([
    [0, 8_000, 50],
    [0, 8_000, 800],
    [0, 8_000, 900],
    [0, 30_000, 990],
    [20, 8_000, 600],
  ])('is not logged if call %i takes %i ms, and all others %i ms', (slowIndex, slowMs, ms) => {
    const sizes = sizesOf(
      500,
      waits((_, index) => (index === slowIndex ? slowMs : ms)),
      { partitions },
    );
    expect(Math.min(...sizes)).toBeLessThanOrEqual(100);
    expect(warnings).toEqual([]);
  });

  it('advises a size once cut batches have confirmed it', () => {
    const draw = new Draw(1);
    const work = waits((size) => sum(Array.from({ length: size }, () => 25 + draw.number(51))));
    sizesOf(1, work);
    expect(warnings).toEqual([]);
    sizesOf(3 * partitions, work, { partitions });
    expect(warnings).toEqual([expect.stringMatching(/size 1000.*can repeat.*Set maxMessages to 1[4-7]$/)]);
  });

  it.each([
    [4_000, 0],
    [500, 2],
  ])('advises only a longer drain for inserts of %i ms and %i ms per row', (fixedMs, rowMs) => {
    sizesOf(
      50,
      waits((size) => fixedMs + rowMs * size),
      { partitions },
    );
    expect(warnings).toEqual([
      expect.stringMatching(/drain.*lowered the throughput, so raise that timeout$/),
    ]);
  });

  it('comes at once for max.poll.interval.ms', () => {
    sizesOf(1, () => ({ tookMs: 400_000, isLeftOut: true }));
    expect(warnings).toEqual([expect.stringMatching(/max.poll.interval.ms.*Set maxMessages to 375$/)]);
  });
});
