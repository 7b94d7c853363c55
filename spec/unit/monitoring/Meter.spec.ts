import { Meter } from '../../../lib/monitoring/Meter';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

function recordFor(meter: Meter, seconds: number, value: number): void {
  for (let n = 0; n < seconds * 10; n += 1) {
    meter.record(value);
    jest.advanceTimersByTime(100);
  }
}

it('has the right rates before its window is full', () => {
  const meter = new Meter();
  recordFor(meter, 2, 1);
  recordFor(meter, 2, 5);
  expect(meter.read()).toEqual({ countRate: 10, sumRate: 30, avg: 3, max: 5 });
});

it('forgets old measurements, except in its totals', () => {
  const meter = new Meter();
  recordFor(meter, 10, 100);
  recordFor(meter, 31, 2);
  expect(meter.read()).toEqual({ countRate: 10, sumRate: 20, avg: 2, max: 2 });
  expect(meter).toMatchObject({ count: 410, sum: 10_620 });
});

it('lets its rates fall to zero in a pause, and keeps the last average and maximum', () => {
  const meter = new Meter();
  meter.record(7);
  jest.advanceTimersByTime(31_000);
  expect(meter.read()).toEqual({ countRate: 0, sumRate: 0, avg: 7, max: 7 });
});
