import { isFull } from '../support/isFull';
import { Fuzzer } from '../tools/fuzz/Fuzzer';
import { FuzzedCopy } from './support/FuzzedCopy';
import { PLANTED_BUGS } from './support/plantedBugs';

/** The seed and the number of cases in fuzz.ci.spec.ts, which every change must pass. */
const SEED = 6;
const CASES = 20_000;
// A busy machine must not look like a hang.
const ARGUMENTS = ['--seed', String(SEED), '--cases', String(CASES), '--timeout', '30'];

describe('npm run fuzz, within 20,000 cases', () => {
  let copy: FuzzedCopy;

  beforeAll(async () => {
    copy = await FuzzedCopy.make();
  });

  afterAll(() => copy.remove());

  it.each(isFull() ? PLANTED_BUGS : PLANTED_BUGS.slice(0, 1))(
    'detects that $fault',
    async ({ edits, found }) => {
      const { code, text } = await copy.run(edits, ARGUMENTS);
      const number = Number(/--seed \d+ --case (\d+)/.exec(text)?.[1] ?? NaN);

      expect(text).toMatch(found);
      expect(code).toBe(1);
      expect(number).toBeLessThan(CASES);
      // The planted fault causes the failure, not one that the code has anyway.
      expect(new Fuzzer(SEED).run(number, 1)).toBeNull();
    },
  );

  it('prints a command that reproduces the failure', async () => {
    const [bug] = PLANTED_BUGS;
    const edits = bug?.edits ?? [];
    const { text } = await copy.run(edits, ARGUMENTS);
    const [, ...again] = /(--seed) (\d+) (--case) (\d+)/.exec(text) ?? [];
    const second = await copy.run(edits, again);

    expect(second.code).toBe(1);
    expect(second.text).toContain('1 cases in');
    expect(second.text.split('FAILED')[1]).toBe(text.split('FAILED')[1]);
  });

  it('exits with 0 if all cases pass', async () => {
    const { code, text } = await copy.run([], ['--seed', String(SEED), '--cases', '300']);

    expect(text).toMatch(/^seed 6\n300 cases in /);
    expect(code).toBe(0);
  });
});
