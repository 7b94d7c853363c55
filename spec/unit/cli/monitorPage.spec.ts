import { duration, exactDuration, lagCount, rate } from '../../../lib/cli/monitor/page/format';
import { queryOf, routeOf } from '../../../lib/cli/monitor/page/route';

/* The parts of the monitor's page that need no browser. */

it.each([
  [null, '–'],
  [-3, '0 s'],
  [119, '119 s'],
  [120, '2 min'],
  [3_590, '1 h'],
  [7_260, '2 h 1 min'],
  [172_800, '2 days'],
])('writes %s seconds as %s', (seconds, text) => {
  expect(duration(seconds)).toBe(text);
});

it.each([
  [90, '90 s'],
  [150, '2 min 30 s'],
  [3_590, '59 min 50 s'],
  [5_400, '1 h 30 min'],
  [216_000, '2 days 12 h'],
])('writes an interval of %i seconds as %s', (seconds, text) => {
  expect(exactDuration(seconds)).toBe(text);
});

it('the page abbreviates only large lags, and rounds trends', () => {
  expect([null, 99_999_999, 1_234_567_890].map(lagCount)).toEqual(['–', '99,999,999', '1.23B']);
  expect([0.004, -4.72, 117.4, 12_345].map(rate)).toEqual(['+0.004/s', '−4.7/s', '+117/s', '+12.3K/s']);
});

it.each([null, '', '..', 'a/b?c=d&e#f +%2F'])(
  'the group %j survives a round trip through the URL',
  (group) => {
    const route = { group, search: '&search= ü', sort: '-lag', hidesStopped: true, pages: { members: 2 } };
    expect(routeOf(queryOf(route))).toEqual(route);
  },
);

it('an invalid page number in a URL selects the first page', () => {
  expect(routeOf('?groups=-1&members=x&partitions=1.5&changes=Infinity').pages).toEqual({});
});
