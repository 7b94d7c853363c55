import { createHook } from 'node:async_hooks';
import { getEventListeners } from 'node:events';
import type { Socket } from 'node:net';

import { BrokerConnection } from '../../../../lib/kafka/connection/BrokerConnection';
import { PlainExchange } from '../../../../lib/security/sasl/passwordLogin';
import { keywords } from '../../../support/keywords';
import { blob, blobRequest } from '../support/blob';
import { int32 } from '../support/bytes';
import { API_VERSIONS, FakeBroker, type Handler } from '../support/FakeBroker';
import { leavesNothing } from '../support/leavesNothing';
import {
  LARGE_BYTES,
  listener,
  NAMES,
  optionsFor,
  refusal,
  VERSIONS,
  WAYS,
  WRONG_PASSWORD,
} from '../support/logIn';
import {
  CREDENTIALS,
  MECHANISMS,
  SASL_AUTHENTICATE,
  SASL_HANDSHAKE,
  scramServer,
} from '../support/saslListener';

describe('PlainExchange', () => {
  it('sends user name and password in one token without an authorization id, and nothing else', async () => {
    const exchange = new PlainExchange('älice', 'pässword');
    expect(await exchange.next(null)).toEqual(Buffer.from('\0älice\0pässword', 'utf8'));
    expect(await exchange.next(Buffer.alloc(0))).toBeNull();
  });
});

describe.each(WAYS)('A login with $mechanism and SaslHandshake v$version', (way) => {
  const { version, mechanism } = way;

  it('opens a connection that accepts large responses', async () => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(listener(way));
      const signal = new AbortController().signal;
      const options = optionsFor({ mechanism }, { signal });
      const connection = await BrokerConnection.connect(broker.endpoint, options);
      try {
        expect(connection.versions.legacy).toBeNull();
        expect((await connection.request(blobRequest(LARGE_BYTES))).equals(blob(LARGE_BYTES))).toBe(true);
        expect(getEventListeners(signal, 'abort')).toEqual([]);
      } finally {
        connection.close();
      }
      expect(broker.sockets).toHaveLength(1);
      const tokens = version === 1 ? Array<number>(MECHANISMS[mechanism].tokens).fill(SASL_AUTHENTICATE) : [];
      expect(broker.requests.map(({ apiKey }) => apiKey)).toEqual([
        ...[API_VERSIONS, SASL_HANDSHAKE],
        ...[...tokens, 1],
      ]);
    });
  });

  it.each([
    ['a wrong password', { password: WRONG_PASSWORD }],
    ['an unknown user', { username: 'mallory "m"', password: WRONG_PASSWORD }],
  ])('with %s is rejected and names the settings to check', async (_what, wrong) => {
    const failure = await refusal(listener(way), optionsFor({ mechanism, ...wrong }));
    expect(failure).toMatchObject({ code: 'BROKER_ERROR', retriable: false });
    const { username } = { ...CREDENTIALS, ...wrong };
    expect(failure.message).toContain(`rejects user ${JSON.stringify(username)} with ${mechanism}`);
    expect(failure.message).toMatch(/check the user name and password in sasl\.jaas\.config/);
    const why = [/it closed the connection/, /SASL_AUTHENTICATION_FAILED: Authentication failed/][version];
    expect(failure.message).toMatch(why ?? '');
    expect(failure.context.brokerCode).toBe([undefined, 58][version]);
  });

  it('with an unsupported mechanism lists the supported ones', async () => {
    const [one, other] = NAMES.filter((name) => name !== mechanism);
    const mechanisms = { [one ?? '']: MECHANISMS.PLAIN.start, [other ?? '']: MECHANISMS.PLAIN.start };
    const failure = await refusal(listener(way, { mechanisms }), optionsFor({ mechanism }));
    expect(failure).toMatchObject({ code: 'BROKER_ERROR', context: { brokerCode: 33 } });
    expect(failure.message).toMatch(
      keywords(`${mechanism} … UNSUPPORTED_SASL_MECHANISM … ${one}, ${other} … sasl.mechanism`),
    );
  });

  const token = version === 0 ? 'a SASL token' : 'SaslAuthenticate v1';
  const phases = [
    { count: 1, step: 'ApiVersions v0' },
    { count: 2, step: `SaslHandshake v${version}` },
    ...Array.from({ length: MECHANISMS[mechanism].tokens }, (_, at) => ({ count: at + 3, step: token })),
  ];

  /** Calls `act` instead of responding to request number `count`. */
  const at = (count: number, act: (socket: Socket) => void): Handler =>
    listener(way, { instead: (came) => (came === count ? act : undefined) });

  it.each(phases)('fails when there is no response to $step (number $count)', async (phase) => {
    const { signal } = new AbortController();
    const options = optionsFor({ mechanism }, { timeoutMs: 80, signal });
    const failure = await refusal(
      at(phase.count, () => undefined),
      options,
    );
    expect(failure).toMatchObject({ code: 'BROKER_UNREACHABLE', retriable: true });
    expect(failure.message).toContain(`no response to ${phase.step} within 80 ms`);
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });

  it.each(phases)('stops when it is aborted during $step (number $count)', async (phase) => {
    const abort = new AbortController();
    const options = optionsFor({ mechanism }, { signal: abort.signal });
    const failure = await refusal(
      at(phase.count, () => abort.abort(new Error('enough'))),
      options,
    );
    expect(failure).toMatchObject({ code: 'BROKER_UNREACHABLE', cause: { message: 'enough' } });
    expect(failure.message).toContain(`${phase.step} was aborted`);
    expect(getEventListeners(abort.signal, 'abort')).toEqual([]);
  });

  it.each(phases)(
    'fails when the broker closes the connection at $step (number $count)',
    async ({ count }) => {
      for (const hangUp of [
        (socket: Socket) => void socket.end(),
        (socket: Socket) => void socket.destroy(),
      ]) {
        const failure = await refusal(at(count, hangUp), optionsFor({ mechanism }));
        // A broker can reject a bare token only by closing the connection.
        expect(failure.code).toBe(count > 2 && version === 0 ? 'BROKER_ERROR' : 'BROKER_UNREACHABLE');
        expect(failure.message.includes('sasl.jaas.config')).toBe(failure.code === 'BROKER_ERROR');
      }
    },
  );

  it.each(phases)('rejects an oversized response to $step (number $count)', async ({ count }) => {
    const huge = int32(256 * 1024);
    const failure = await refusal(
      at(count, (socket) => socket.write(huge)),
      optionsFor({ mechanism }),
    );
    expect(failure.code).toBe('BROKER_ERROR');
    expect(failure.message).toMatch(/the response has 262144 bytes, but at most \d{2,6} are accepted/);
  });

  it.each(phases)('rejects a garbled response to $step (number $count)', async ({ count }) => {
    const failure = await refusal(
      at(count, (socket) => socket.write('HTTP/1.1 400 Bad Request\r\n\r\n')),
      optionsFor({ mechanism }),
    );
    expect(failure.code).toBe('BROKER_ERROR');
    expect(failure.message).toContain('it is HTTP');
  });
});

describe('A login with SCRAM', () => {
  const MANY = 400_000;
  const mechanism = 'SCRAM-SHA-256';
  const slow = { [mechanism]: () => scramServer('sha256', MANY) };

  it.each(VERSIONS)(
    'and SaslHandshake v%i rejects a broker that does not know the password',
    async (version) => {
      const liar = (): ((token: Buffer) => Buffer | null) => {
        const server = scramServer('sha256');
        return (token) => (token.includes('p=') ? Buffer.from('v=bm90IHRoZSBzaWduYXR1cmU=') : server(token));
      };
      const handler = listener({ version, mechanism }, { mechanisms: { [mechanism]: liar } });
      const failure = await refusal(handler, optionsFor({ mechanism }));
      expect(failure.code).toBe('BROKER_ERROR');
      expect(failure.message).toMatch(/could not prove that it knows the password.*sasl\.jaas\.config/);
    },
  );

  it.each(VERSIONS)("and SaslHandshake v%i reports the broker's error", async (version) => {
    const refusing = () => () => Buffer.from('e=unknown-user');
    const handler = listener({ version, mechanism }, { mechanisms: { [mechanism]: refusing } });
    const failure = await refusal(handler, optionsFor({ mechanism }));
    expect(failure.code).toBe('BROKER_ERROR');
    expect(failure.message).toMatch(/it responded with "unknown-user".*sasl\.jaas\.config/);
  });

  it.each(VERSIONS)(
    'and SaslHandshake v%i stops when it is aborted while the key is derived',
    async (version) => {
      const abort = new AbortController();
      let proofs = 0;
      const handler = listener(
        { version, mechanism },
        {
          mechanisms: slow,
          instead: (count) => {
            if (count === 4) proofs += 1;
            return undefined;
          },
        },
      );
      const keys = createHook({
        init: (_id, type) => {
          if (type === 'PBKDF2REQUEST') setImmediate(() => abort.abort());
        },
      }).enable();
      const failure = await refusal(handler, optionsFor({ mechanism }, { signal: abort.signal }));
      keys.disable();
      expect(failure.code).toBe('BROKER_UNREACHABLE');
      // It does not wait until the key is derived: otherwise the next token would be aborted.
      expect(failure.message).toContain('authentication was aborted');
      expect(getEventListeners(abort.signal, 'abort')).toEqual([]);
      expect(proofs).toBe(0);
    },
  );

  it.each([
    [0, 'BROKER_ERROR'],
    [1, 'BROKER_UNREACHABLE'],
  ] as const)(
    'and SaslHandshake v%i fails when the broker closes the connection while the key is derived',
    async (version, code) => {
      const mechanisms = { [mechanism]: slow[mechanism] };
      const hangUp = (socket: Socket) => void setTimeout(() => socket.end(), 20);
      const inner = listener({ version, mechanism }, { mechanisms });
      const handler: Handler = (request) => {
        // After the response to the first token.
        if (request.apiKey === (version === 0 ? SASL_HANDSHAKE : SASL_AUTHENTICATE)) hangUp(request.socket);
        inner(request);
      };
      const failure = await refusal(handler, optionsFor({ mechanism }));
      expect(failure.code).toBe(code);
    },
  );
});
