import { finishesWithin, matchingSteps } from '../../../../lib/topicFilter/javaRegex/matchingTime';
import { parseJavaRegex } from '../../../../lib/topicFilter/javaRegex/parseJavaRegex';

const steps = (regex: string): number => matchingSteps(parseJavaRegex(regex), 255);

describe('matchingSteps', () => {
  it.each(['orders', 'a.*', '.*a.*', '(?!__).*\\.(eu|us)', 'a|b|c.*|.*d', '(?>a|b)*c', '[ab]*+[bc]*+c*'])(
    'estimates few steps for %s',
    (regex) => {
      expect(steps(regex)).toBeLessThan(100_000);
    },
  );

  it.each(['(a+)+b', '(a|b)*', '.*.*.*a', '(?=(a+)+b).*', '(?>(a*)*b)', '(?>(a|a)*b)*+', '(a?){20}a{20}'])(
    'estimates many steps for %s',
    (regex) => {
      expect(steps(regex)).toBeGreaterThan(1_000_000);
    },
  );

  it.each(['x{255}(a+)+b|(a+)+b', '(x{255}|a|a){40}b', '(((a*+){255}){255}){255}'])(
    'estimates many steps for %s, even if the name is shorter than the repetition count',
    (regex) => {
      expect(matchingSteps(parseJavaRegex(regex), 16)).toBeGreaterThan(1_000_000);
    },
  );

  it.each(['x{0}', 'x{18}', 'x{255}y', '(x{255}y)+', 'x{18}(((a+)+)+)+', '((((a+)+)+)+){0}'])(
    'estimates a positive number of steps for %s at every name length',
    (regex) => {
      const tree = parseJavaRegex(regex);
      const lengths = Array.from({ length: 256 }, (_, length) => length);
      expect(lengths.filter((length) => !(matchingSteps(tree, length) > 0))).toEqual([]);
    },
  );
});

describe('finishesWithin', () => {
  it.each([20, -5])('interrupts endless work within %s ms', (limitMs) => {
    const forEver = (): void => {
      for (;;);
    };
    expect(finishesWithin(limitMs, forEver)).toBe(false);
  });

  it('lets other work finish, and passes on its errors', () => {
    let count = 0;
    const work = (): void => {
      count++;
    };
    expect(finishesWithin(60_000, work)).toBe(true);
    expect(count).toBe(1);
    const bug = new TypeError('bug');
    expect(() =>
      finishesWithin(60_000, () => {
        throw bug;
      }),
    ).toThrow(bug);
  });
});
