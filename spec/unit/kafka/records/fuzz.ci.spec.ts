import { CLIENT_APIS } from '../../../support/proxy/clientApis';
import { FUZZ_CORRUPTIONS } from '../../../support/corruption/responses/corruptions';
import { failureText } from '../../../tools/fuzz/failureText';
import { Fuzzer, type FailedCase } from '../../../tools/fuzz/Fuzzer';

const SEED = 6;
const CASES = 20_000;

describe('the decoders with 20,000 damaged responses', () => {
  const fuzzer = new Fuzzer(SEED);
  const { report } = fuzzer;
  let failed: FailedCase | null = null;

  beforeAll(() => {
    failed = fuzzer.run(0, CASES);
  });

  it('read the same messages and the same first failure as the reference decoder', () => {
    expect(failed === null ? 'nothing failed' : failureText(failed, SEED)).toBe('nothing failed');
    expect(report.cases).toBe(CASES);
  });

  it('receive valid checksums in at least half of the responses', () => {
    expect(report.withFixedChecksum).toBeGreaterThanOrEqual(CASES / 2);
  });

  it('get past the layout of most responses, and past all checksums in half of them', () => {
    expect(report.rightLayout).toBeGreaterThan(0.7 * CASES);
    expect(report.pastChecksum).toBeGreaterThan(0.5 * CASES);
    expect(report.messages).toBeGreaterThan(CASES);
  });

  it('reject responses for every possible reason', () => {
    const often = [...report.errors].filter(([, count]) => count >= 50).map(([code]) => code);

    expect(often.sort()).toEqual([
      'BROKER_ERROR',
      'CODEC_UNSUPPORTED',
      'FORMAT_UNSUPPORTED',
      'MESSAGE_CORRUPT',
      'MESSAGE_TOO_LARGE',
    ]);
  });

  it('both read and reject responses to every request', () => {
    const outcomes = Object.keys(CLIENT_APIS).flatMap((name) => [`${name} read`, `${name} rejected`]);

    expect(outcomes.filter((outcome) => (report.layouts.get(outcome) ?? 0) < 10)).toEqual([]);
  });

  it('encounter each kind of corruption often', () => {
    const seldom = FUZZ_CORRUPTIONS.filter(({ kind }) => (report.kinds.get(kind) ?? 0) < 50);

    expect(seldom.map(({ kind }) => kind)).toEqual([]);
  });

  it('receive the same case again for the same seed and number', () => {
    const alone = new Fuzzer(SEED);
    const [one, other] = [fuzzer, alone].map((each) => each.caseOf(777));

    expect(one?.body.equals(other?.body ?? Buffer.alloc(0))).toBe(true);
    expect(one?.kinds).toEqual(other?.kinds);
  });
});
