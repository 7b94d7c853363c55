import type { SaslContext, SaslLogin } from '../../../../lib';
import { connectionErrors } from '../../../../lib/cluster/assertServed';
import {
  BrokerConnection,
  type BrokerConnectionOptions,
} from '../../../../lib/kafka/connection/BrokerConnection';
import { FakeBroker, type Handler } from '../support/FakeBroker';
import { listener, optionsFor, refusal, VERSIONS, WRONG_PASSWORD } from '../support/logIn';

const echoing = (version: 0 | 1 = 1, tokens = 2): Handler =>
  listener({ version, mechanism: 'PLAIN' }, { tokens, mechanisms: { ECHO: () => (token) => token } });

function optionsWith(
  exchange: SaslLogin['exchange'],
  more: Partial<BrokerConnectionOptions> = {},
): BrokerConnectionOptions {
  const sasl = { mechanism: 'ECHO', exchange, who: 'the login', source: 'the option sasl' };
  return optionsFor({}, { security: { protocol: 'SASL_PLAINTEXT', sasl }, ...more });
}

/** A mechanism that never returns a token. `act` runs while it is awaited. */
const hanging =
  (act: () => void): SaslLogin['exchange'] =>
  () => ({ next: () => new Promise(() => setImmediate(act)) });

function fail(): never {
  throw Object.assign(new Error('no key'), { request: { secret: WRONG_PASSWORD } });
}

afterEach(() => jest.useRealTimers());

describe("An application's SASL mechanism", () => {
  it.each(VERSIONS)(
    'receives the address, the responses and a signal that aborts on close (SaslHandshake v%i)',
    async (version) => {
      await using broker = await FakeBroker.start(echoing(version));
      const [one, two] = [Buffer.from('one'), Buffer.from('two')];
      const next = jest.fn().mockResolvedValueOnce(one).mockResolvedValueOnce(two).mockResolvedValue(null);
      let context: SaslContext | undefined;
      const connection = await BrokerConnection.connect(
        broker.endpoint,
        optionsWith((given) => {
          context = given;
          return { next };
        }),
      );
      expect(next.mock.calls).toEqual([[null], [one], [two]]);
      expect(context).toMatchObject({
        host: '127.0.0.1',
        port: broker.endpoint.port,
        signal: { aborted: false },
      });
      connection.close();
      expect(context?.signal.aborted).toBe(true);
    },
  );

  it('is not called again once it is complete', async () => {
    await using broker = await FakeBroker.start(echoing(1, 1));
    const next = jest.fn().mockResolvedValue(Buffer.from('only'));
    (
      await BrokerConnection.connect(
        broker.endpoint,
        optionsWith(() => ({ next, isComplete: true })),
      )
    ).close();
    expect(next).toHaveBeenCalledTimes(1);
  });

  it('fails if an old broker closes the connection after the final token', async () => {
    const refusing = listener({ version: 0, mechanism: 'PLAIN' }, { mechanisms: { ECHO: () => () => null } });
    const exchange = { next: () => Promise.resolve(Buffer.from('only')), isComplete: true };
    const failure = await refusal(
      refusing,
      optionsWith(() => exchange),
    );
    expect(failure.message).toContain('rejects the login with ECHO: it closed the connection');
  });

  it.each<[string, SaslLogin['exchange'], string]>([
    ['throws at the start', fail, 'no key'],
    ['rejects', () => ({ next: () => Promise.resolve().then(fail) }), 'no key'],
    [
      'returns a string',
      () => ({ next: () => Promise.resolve(WRONG_PASSWORD as never) }),
      'next() must return a Buffer',
    ],
    ['returns no token at all', () => ({ next: () => Promise.resolve(null) }), 'next() must return a Buffer'],
  ])('causes BROKER_ERROR without secrets if it %s', async (_name, exchange, why) => {
    const failure = await refusal(echoing(), optionsWith(exchange));
    expect(failure.code).toBe('BROKER_ERROR');
    expect(failure.message).toContain(`with ECHO: ${why}`);
  });

  it('is not awaited after an abort', async () => {
    const abort = new AbortController();
    const failure = await refusal(
      echoing(),
      optionsWith(
        hanging(() => abort.abort()),
        { signal: abort.signal },
      ),
    );
    expect(failure.message).toContain('authentication was aborted');
  });

  it('causes BROKER_ERROR in the connection check at startup if it hangs', async () => {
    await using broker = await FakeBroker.start(echoing());
    jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick'] });
    // The limit of the check, and then that of the mechanism.
    const limitsMs = [5_000, 20_000];
    const options = optionsWith(hanging(() => jest.advanceTimersByTime(limitsMs.shift() ?? 0)));
    const failures = await connectionErrors(
      [broker.endpoint],
      {
        take: (endpoint, signal) => BrokerConnection.connect(endpoint, { ...options, signal }),
        release: (connection) => connection.close(),
      },
      new AbortController().signal,
    );
    jest.useRealTimers();
    expect(failures).toMatchObject([{ code: 'BROKER_ERROR' }]);
    expect(failures[0]?.message).toContain('no token within 20000 ms');
  });
});
