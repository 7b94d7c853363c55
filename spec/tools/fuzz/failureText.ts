import type { FailedCase } from './Fuzzer';

const HEX_PER_LINE = 100;

/** Describes a failure, with everything needed to reproduce it on any machine. */
export function failureText({ one, why }: FailedCase, seed: number): string {
  const hex = one.body.toString('hex').replace(new RegExp(`.{${HEX_PER_LINE}}`, 'g'), '$&\n');
  return (
    `FAILED: ${why}\n\n` +
    `reproduce with: npm run fuzz -- --seed ${seed} --case ${one.number}\n` +
    `based on: ${one.samples[0]?.name ?? ''}\n` +
    `corruptions: ${one.kinds.join('; ')}; checksums ${one.hasFixedChecksums ? '' : 'not '}updated\n` +
    `Fetch v${one.version}, ${one.isolationLevel}, ${one.body.length} bytes:\n${hex}\n`
  );
}
