import { format } from 'node:util';

import { ZookeeperConsumerConnector } from '../../../lib';
import { GroupAdmin } from '../../../lib/admin';
import { consoleLogger } from '../../../lib/common/consoleLogger';
import { ConnectorError } from '../../../lib/common/errors';
import { guarded, silentLogger } from '../../../lib/common/logger';

const MESSAGE = 'group "a%db" fails';
const cause = new AggregateError([new Error('refused')], 'no address');
const error = new ConnectorError('BROKER_UNREACHABLE', 'no broker', { topic: 'orders', cause });
const FIELDS = {
  groupId: 'billing',
  partition: 1,
  error: {
    name: 'ConnectorError',
    message: 'no broker',
    stack: error.stack,
    code: 'BROKER_UNREACHABLE',
    context: { topic: 'orders' },
    cause: { message: 'no address', errors: [{ message: 'refused' }] },
  },
};

/** The arguments that a logger with these members is called with. */
function argumentsFor(members: readonly PropertyKey[], fields: object = { partition: 1, error }): unknown[] {
  const logger = {
    ...silentLogger,
    ...Object.fromEntries(members.map((name) => [name, () => undefined])),
    args: [] as unknown[],
    warn(...args: unknown[]) {
      this.args = args;
    },
  };
  guarded(logger, 'billing').warn(MESSAGE, fields);
  return logger.args;
}

const asJson = (value: unknown): unknown => JSON.parse(JSON.stringify(value));

it.each([
  ['pino', [Symbol.for('pino.serializers')], [FIELDS, MESSAGE]],
  ['bunyan', ['addSerializers', 'reopenFileStreams'], [FIELDS, MESSAGE]],
  ['winston', ['configure', 'query', 'startTimer'], [{ ...FIELDS, message: MESSAGE }]],
])(
  '%s receives the fields where it expects them, with an error that serializes to JSON',
  (_, members, expected) => {
    const args = argumentsFor(members);
    expect(asJson(args)).toMatchObject(expected);
  },
);

it('a console does not interpret the message as a format string', () => {
  expect(format(...argumentsFor(['dirxml', 'groupCollapsed'], { a: 1 }))).toBe(`${MESSAGE} { a: 1 }`);
});

it('any other logger receives the message and the original error', () => {
  const [message, fields] = argumentsFor([]);
  expect(message).toBe(MESSAGE);
  expect((fields as { error: unknown }).error).toBe(error);
});

it('an error that is its own cause can be logged', () => {
  const circular = new Error('again');
  circular.cause = circular;
  expect(asJson(argumentsFor([Symbol.for('pino.serializers')], { error: circular }))).toMatchObject([
    { error: { cause: { message: 'again' } } },
    MESSAGE,
  ]);
});

it.each([
  ['a connector', { groupId: 'billing' }, ZookeeperConsumerConnector],
  ['GroupAdmin', {}, GroupAdmin],
])('with a bare message of %s, pino receives %j', (_, fields, Client) => {
  const logger = { ...silentLogger, [Symbol.for('pino.serializers')]: {}, warn: jest.fn() };
  const settings = { 'zookeeper.connect': '127.0.0.1:1', 'group.id': 'billing', 'no.such.setting': 1 };
  new Client(settings, { logger });
  expect(logger.warn.mock.calls).toEqual([[fields, expect.stringContaining('no.such.setting')]]);
});

afterEach(() => jest.restoreAllMocks());

it('the default logger names no group if there is none', () => {
  const warn = jest.spyOn(console, 'warn').mockReturnValue();
  consoleLogger().warn('a row is left out');
  expect(warn.mock.calls).toEqual([['[zookeeper-consumer-connector] a row is left out']]);
});
