import { parseArgs } from 'node:util';

export const FULL_MINUTES = 30;
const MIN_MINUTES = 2;

export const HELP = `Runs members of both kinds of groups through reconnects and expired sessions, with a topic of 500 MB and with 30
streams of highly compressed messages. Fails if their memory, sockets, listeners or timers grow. See bench/results/costs.md.

  npm run soak -- [--minutes N]

  --minutes N   the length of the run (default ${FULL_MINUTES}, at least ${MIN_MINUTES}). Shorter runs read less and reconnect less often.
  --help        prints this text
`;

/** @throws Error for a wrong option */
export function optionsOf(args: string[]): { readonly help: boolean; readonly minutes: number } {
  const { values } = parseArgs({
    args,
    options: { help: { type: 'boolean', short: 'h' }, minutes: { type: 'string' } },
  });
  const { help = false, minutes = String(FULL_MINUTES) } = values;
  if (!/^\d+$/.test(minutes) || Number(minutes) < MIN_MINUTES) {
    throw new Error(`--minutes must be a whole number of at least ${MIN_MINUTES}, not "${minutes}"`);
  }
  return { help, minutes: Number(minutes) };
}
