import { consoleLogger } from '../../../lib/common/consoleLogger';
import { ConnectorError } from '../../../lib/common/errors';

function written(write: () => void): { warn: unknown[][]; error: unknown[][]; others: unknown[][] } {
  const levels = ['warn', 'error', 'info', 'log', 'debug'] as const;
  const spies = levels.map((level) => jest.spyOn(console, level).mockImplementation(() => undefined));
  write();
  const [warn = [], error = [], ...others] = spies.map((spy) => spy.mock.calls as unknown[][]);
  for (const spy of spies) spy.mockRestore();
  return { warn: [...warn], error: [...error], others: others.flat() };
}

const PREFIX = '[zookeeper-consumer-connector] group billing:';

it('consoleLogger writes only warnings and errors', () => {
  const logger = consoleLogger('billing');
  const { warn, error, others } = written(() => {
    logger.debug('one');
    logger.info('two');
    logger.warn('three');
    logger.error('four');
  });
  expect(warn).toEqual([[`${PREFIX} three`]]);
  expect(error).toEqual([[`${PREFIX} four`]]);
  expect(others).toEqual([]);
});

it('consoleLogger writes the message and code of an error on one line, without its stack', () => {
  const error = new ConnectorError('CONFIG_INVALID', 'two faults:\n- this\n- that');
  const logger = consoleLogger('billing');
  const { warn } = written(() => {
    logger.warn('it fails', { error });
    logger.warn('it has stopped', { topic: 'orders', partition: 3, error: new Error('why') });
    logger.warn('it fails, because why not', { error: new Error('why not') });
  });
  expect(warn).toEqual([
    [`${PREFIX} it fails: two faults: - this - that [CONFIG_INVALID]`],
    [`${PREFIX} it has stopped (topic 'orders', partition 3): why`],
    [`${PREFIX} it fails, because why not`],
  ]);
});

it("consoleLogger shortens a long error of the application, but not the connector's own", () => {
  const text = 'x'.repeat(5_000);
  const { warn } = written(() => {
    for (const error of [new Error(text), new ConnectorError('CONFIG_INVALID', text)])
      consoleLogger('billing').warn('failed', { error });
  });
  expect(warn).toEqual([
    [`${PREFIX} failed: ${'x'.repeat(1_000)}... (5000 characters)`],
    [`${PREFIX} failed: ${text} [CONFIG_INVALID]`],
  ]);
});

describe('consoleLogger names the causes', () => {
  const refused = (host: string): Error => new Error(`connect ECONNREFUSED ${host}:80`);
  const fetchFailed = new TypeError('fetch failed', { cause: refused('127.0.0.1') });
  const CAUSE = 'connect ECONNREFUSED 127.0.0.1:80';
  const circular = new Error('again');
  circular.cause = circular;

  it.each([
    ['of a failed fetch', fetchFailed, `fetch failed (cause: ${CAUSE})`],
    [
      'of a fetch from a host with two addresses',
      new TypeError('fetch failed', { cause: new AggregateError([refused('::1'), refused('127.0.0.1')]) }),
      `fetch failed (cause: connect ECONNREFUSED ::1:80; ${CAUSE})`,
    ],
    [
      'in a chain',
      new Error('not saved', { cause: fetchFailed }),
      `not saved (cause: fetch failed: ${CAUSE})`,
    ],
    [
      'of an error that one of ours quotes',
      new ConnectorError('DECODE_FAILED', 'no value: fetch failed', { cause: fetchFailed }),
      `no value: fetch failed (cause: ${CAUSE}) [DECODE_FAILED]`,
    ],
    [
      'but not one that an error of ours leaves out',
      new ConnectorError('CONFIG_INVALID', 'no key', { cause: new Error('bad password "abc"') }),
      'no key [CONFIG_INVALID]',
    ],
    ['but not one without a text', new Error('no', { cause: { token: 'abc' } }), 'no'],
    ['only once', circular, 'again'],
    [
      'shortened',
      new Error('no', { cause: 'x'.repeat(5_000) }),
      `no (cause: ${'x'.repeat(1_000)}... (5000 characters))`,
    ],
  ])('%s', (_, error, text) => {
    const { warn } = written(() => consoleLogger('billing').warn('failed', { error }));
    expect(warn).toEqual([[`${PREFIX} failed: ${text}`]]);
  });
});

it('consoleLogger writes an error with its cause and code before the advice', () => {
  const logger = consoleLogger('billing');
  const { warn } = written(() => {
    logger.warn('it fails. Raise a.b', { error: new Error('fetch failed', { cause: new Error('refused') }) });
    logger.warn('it fails. Raise a.b', { error: new ConnectorError('NOT_OWNED', 'why') });
    logger.warn('it fails. Raise a.b', { error: new Error('Too late.') });
    logger.warn('it fails: Late. Very late. Raise a.b', { error: new Error('Late. Very late') });
  });
  expect(warn).toEqual([
    [`${PREFIX} it fails: fetch failed (cause: refused). Raise a.b`],
    [`${PREFIX} it fails: why [NOT_OWNED]. Raise a.b`],
    [`${PREFIX} it fails: Too late. Raise a.b`],
    [`${PREFIX} it fails: Late. Very late. Raise a.b`],
  ]);
});
