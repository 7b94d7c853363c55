import { ConnectorError } from '../../../lib/common/errors';
import { LogDeduplicator } from '../../../lib/common/LogDeduplicator';

function parts(): { faults: LogDeduplicator; lines: string[] } {
  const lines: string[] = [];
  const write =
    (level: string) =>
    (message: string): void =>
      void lines.push(`${level}: ${message}`);
  const logger = { debug: () => undefined, info: write('info'), warn: write('warn'), error: write('error') };
  return { faults: new LogDeduplicator(logger), lines };
}

/** A round that reports these. */
function round(faults: LogDeduplicator, messages: readonly string[], endsWell = true): void {
  faults.beginRound();
  for (const message of messages) faults.logger.warn(message);
  if (endsWell) faults.endRound();
}

it('a repeated problem is logged once, and again if it comes back after a round without it', () => {
  const { faults, lines } = parts();
  for (const messages of [['a'], ['a', 'b', 'a'], ['b'], ['a', 'b']]) round(faults, messages);
  expect(lines).toEqual(['warn: a', 'warn: b', 'warn: a']);
});

it('a problem is not logged again after a failed round, which may have stopped before reaching it', () => {
  const { faults, lines } = parts();
  round(faults, ['a']);
  round(faults, ['b'], false);
  round(faults, ['a']);
  round(faults, ['b']);
  expect(lines).toEqual(['warn: a', 'warn: b', 'warn: b']);
});

it('errors that differ only in numbers are logged once, but errors about different paths separately', () => {
  const { faults, lines } = parts();
  const fail = (text: string, path: string): void =>
    faults.logger.error('failed', { error: new ConnectorError('NO_AUTH', text, { path }) });
  fail('after 10 ms', '/a');
  fail('after 11 ms', '/a');
  fail('after 10 ms', '/b');
  expect(lines).toHaveLength(2);
});

it('info messages are not deduplicated', () => {
  const { faults, lines } = parts();
  faults.logger.info('a');
  faults.logger.info('a');
  expect(lines).toEqual(['info: a', 'info: a']);
});
