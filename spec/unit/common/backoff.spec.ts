import { backoff } from '../../../lib/common/backoff';

const LIMITS = { firstMs: 100, maxMs: 1_000 };

function pausesWith(random: number): number[] {
  jest.spyOn(Math, 'random').mockReturnValue(random);
  return [0, 1, 2, 3, 4, 5_000].map((retries) => backoff(retries, LIMITS));
}

afterEach(() => jest.restoreAllMocks());

describe('backoff', () => {
  it('doubles the pause up to the maximum', () => {
    expect(pausesWith(0)).toEqual([100, 200, 400, 800, 1_000, 1_000]);
  });

  it('shortens each pause but the first by up to a fifth, also at the maximum', () => {
    expect(pausesWith(1)).toEqual([100, 160, 320, 640, 800, 800]);
  });

  it('also adds jitter to pauses that do not grow', () => {
    jest.spyOn(Math, 'random').mockReturnValue(1);
    expect(backoff(3, { firstMs: 500, maxMs: 500 })).toBe(400);
  });

  it('limits the first pause, too', () => {
    expect(backoff(0, { firstMs: 2_000, maxMs: 500 })).toBe(500);
  });

  it('never pauses if the first pause is 0', () => {
    expect(backoff(5_000, { firstMs: 0, maxMs: 500 })).toBe(0);
  });
});
