import { report } from '../../support/report';
import { play, STORIES } from './support/modelGroup';

const SEEDS = Array.from({ length: 50 }, (_, n) => 101 + n);

/** The shares of wrong verdicts that the comment of `Verdict` in lib/admin/types.ts admits. */
const LIMITS: Readonly<Record<string, number>> = {
  // By chance, its lag does drift for a while.
  'far behind, at the same pace': 0.05,
  // Between two bursts, its lag does shrink.
  'too slow for its bursts': 0.18,
};

it.each(Object.entries(STORIES))('judges a group that is %s', (name, story) => {
  const outcomes = SEEDS.map((seed) => play(story, seed));
  const total = (key: keyof (typeof outcomes)[number]): number =>
    outcomes.reduce((sum, one) => sum + one[key], 0);
  report(`${name}: ${total('wrong')} of ${total('rounds')} verdicts are wrong`);
  expect(total('falseAlarms')).toBe(0);
  expect(total('forbidden')).toBe(0);
  expect(total('wrong') / total('rounds')).toBeLessThanOrEqual(LIMITS[name] ?? 0);
});
