import type { Socket } from 'node:net';

import {
  BrokerConnection,
  type BrokerConnectionOptions,
} from '../../../../lib/kafka/connection/BrokerConnection';
import { BrokerVersionsMemory } from '../../../../lib/kafka/connection/BrokerVersionsMemory';
import { respondWithBlob, blobRequest } from '../support/blob';
import { array, bytes, int16, int32, string } from '../support/bytes';
import { failureOf } from '../support/failureOf';
import {
  ancient,
  API_VERSIONS,
  apiVersionsBody,
  FakeBroker,
  type Handler,
  MODERN,
  modern,
} from '../support/FakeBroker';
import { leavesNothing } from '../support/leavesNothing';
import {
  responding,
  HANDSHAKE_DONE,
  listener,
  optionsFor,
  refusal,
  WITH_LOGIN,
  WRONG_PASSWORD,
} from '../support/logIn';
import { SASL_AUTHENTICATE, SASL_HANDSHAKE } from '../support/saslListener';

describe('The error of a rejected login', () => {
  const way = { version: 1, mechanism: 'PLAIN' } as const;
  const wrong = optionsFor({ password: WRONG_PASSWORD });

  it('says so if the broker gives no reason', async () => {
    const failure = await refusal(listener(way, { refusal: null }), wrong);
    expect(failure.message).toContain('SASL_AUTHENTICATION_FAILED: no reason given;');
  });

  it("shows the broker's text on one line, shortened", async () => {
    const text = `one\n\u001b[31mtwo\u202e${'x'.repeat(20_000)}`;
    const failure = await refusal(listener(way, { refusal: text }), wrong);
    expect(failure.message).toMatch(/SASL_AUTHENTICATION_FAILED: one \[31mtwo x{200,300};/);
    expect(failure.message.length).toBeLessThan(600);
  });

  it("shows the broker's mechanisms on one line, shortened", async () => {
    const mechanisms = array(Array.from({ length: 5000 }, () => [string('GSSAPI\n')]));
    const failure = await refusal(
      responding({
        [API_VERSIONS]: WITH_LOGIN,
        [SASL_HANDSHAKE]: Buffer.concat([int16(33), mechanisms]),
      }),
      wrong,
    );
    expect(failure.message).toMatch(/it supports GSSAPI , GSSAPI .*; check sasl\.mechanism$/);
    expect(failure.message.length).toBeLessThan(600);
  });

  it('says so if the broker supports no mechanism', async () => {
    const failure = await refusal(listener(way, { mechanisms: {} }), wrong);
    expect(failure.message).toContain('it supports none; check sasl.mechanism');
  });

  it.each([
    [34, /ILLEGAL_SASL_STATE\): this listener does not use SASL; check security\.protocol/],
    [35, /UNSUPPORTED_VERSION\)$/],
    [-1, /UNKNOWN_SERVER_ERROR\)$/],
  ])('explains error code %i of SaslHandshake', async (code, message) => {
    const handshake = Buffer.concat([int16(code), array([])]);
    const failure = await refusal(
      responding({ [API_VERSIONS]: WITH_LOGIN, [SASL_HANDSHAKE]: handshake }),
      optionsFor(),
    );
    expect(failure).toMatchObject({ code: 'BROKER_ERROR', context: { brokerCode: code } });
    expect(failure.message).toMatch(message);
  });

  it('shows any other error of SaslAuthenticate', async () => {
    const response = Buffer.concat([int16(34), string('again?'), bytes(null)]);
    const failure = await refusal(
      responding({
        [API_VERSIONS]: WITH_LOGIN,
        [SASL_HANDSHAKE]: HANDSHAKE_DONE,
        [SASL_AUTHENTICATE]: response,
      }),
      optionsFor(),
    );
    expect(failure).toMatchObject({ code: 'BROKER_ERROR', context: { brokerCode: 34 } });
    expect(failure.message).toContain('ILLEGAL_SASL_STATE: again?');
  });

  it.each([
    ['to SaslHandshake', { [SASL_HANDSHAKE]: int32(7) }, /malformed response to SaslHandshake v1/],
    [
      'to SaslAuthenticate',
      {
        [SASL_HANDSHAKE]: HANDSHAKE_DONE,
        [SASL_AUTHENTICATE]: Buffer.concat([int16(0), int16(-1), int32(9)]),
      },
      /malformed response to SaslAuthenticate v0/,
    ],
  ])('reports a malformed response %s', async (_name, responses, message) => {
    const failure = await refusal(responding({ [API_VERSIONS]: WITH_LOGIN, ...responses }), optionsFor());
    expect(failure.code).toBe('BROKER_ERROR');
    expect(failure.message).toMatch(message);
  });
});

describe('A login to a broker without SASL', () => {
  it.each<[string, (readonly [number, number, number])[]]>([
    ['no SaslHandshake', []],
    ['only newer versions of SaslHandshake', [[SASL_HANDSHAKE, 2, 3]]],
  ])('fails if the broker supports %s', async (_name, apis) => {
    const failure = await refusal(
      responding({ [API_VERSIONS]: apiVersionsBody([...MODERN, ...apis]) }),
      optionsFor(),
    );
    expect(failure.code).toBe('BROKER_ERROR');
    expect(failure.message).toMatch(/does not support SaslHandshake.*security\.protocol/);
  });

  it('fails if the broker has only SaslHandshake v1, and no common version of SaslAuthenticate', async () => {
    const apis = apiVersionsBody([...MODERN, [SASL_HANDSHAKE, 1, 1], [SASL_AUTHENTICATE, 3, 4]]);
    const failure = await refusal(responding({ [API_VERSIONS]: apis }), optionsFor());
    expect(failure.code).toBe('BROKER_ERROR');
    expect(failure.message).toContain('no common version of SaslHandshake');
  });

  it.each<[string, Handler]>([
    ['closes the connection at ApiVersions, like 0.8', ancient()],
    ['does not respond to ApiVersions, like 0.9', () => undefined],
  ])('fails if the broker %s, without falling back to the legacy protocol', async (_name, handler) => {
    const memory = new BrokerVersionsMemory();
    const failure = await refusal(handler, optionsFor({}, { timeoutMs: 100, memory }));
    expect(failure.code).toBe('BROKER_UNREACHABLE');
  });

  it.each([
    [1, ancient()],
    [2, () => undefined],
  ] satisfies [number, Handler][])(
    'names security.protocol if the registration (version %i) shows that the broker is old',
    async (registrationVersion, handler) => {
      const failure = await refusal(handler, optionsFor({}, { timeoutMs: 100 }), { registrationVersion });
      expect(failure).toMatchObject({ code: 'BROKER_ERROR', cause: { code: 'BROKER_UNREACHABLE' } });
      expect(failure.message).toMatch(
        /does not support SaslHandshake.*since 0\.10; check security\.protocol/,
      );
    },
  );

  it('does not blame security.protocol if it was aborted', async () => {
    const abort = new AbortController();
    const options = optionsFor({}, { signal: abort.signal });
    const failure = await refusal(() => abort.abort(), options, { registrationVersion: 2 });
    expect(failure.code).toBe('BROKER_UNREACHABLE');
  });

  it('is attempted even if the broker did not respond to ApiVersions before', async () => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(listener({ version: 1, mechanism: 'PLAIN' }));
      const memory = new BrokerVersionsMemory();
      memory.markNoApiVersions(broker.endpoint);
      const connection = await BrokerConnection.connect(broker.endpoint, optionsFor({}, { memory }));
      connection.close();
      expect(broker.requests.map(({ apiKey }) => apiKey)).toEqual([18, SASL_HANDSHAKE, SASL_AUTHENTICATE]);
    });
  });
});

describe('A client without SASL', () => {
  const plain: BrokerConnectionOptions = { clientId: 'spec', timeoutMs: 20_000, maxFrameBytes: 1000 };

  it.each([
    ['closes', (socket: Socket) => void socket.end()],
    ['resets', (socket: Socket) => void socket.resetAndDestroy()],
  ])('names security.protocol if a listener that requires SASL %s the connection', async (_name, hangUp) => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(modern(({ socket }) => hangUp(socket)));
      const connection = await BrokerConnection.connect(broker.endpoint, plain);
      const failure = await failureOf(connection.request(blobRequest(1)));
      expect(failure.code).toBe('BROKER_UNREACHABLE');
      expect(failure.message).toMatch(/the listener requires SASL: check security\.protocol$/);
    });
  });

  it('does not blame security.protocol after a successful request or without any request', async () => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(modern(respondWithBlob));
      const served = await BrokerConnection.connect(broker.endpoint, plain);
      await served.request(blobRequest(1));
      const idle = await BrokerConnection.connect(broker.endpoint, plain);
      broker.handler = ({ socket }) => void socket.end();
      const failures = [await failureOf(served.request(blobRequest(1)))];
      broker.sockets[1]?.end();
      while (!idle.closed) await new Promise(setImmediate);
      failures.push(await failureOf(idle.request(blobRequest(1))));
      for (const { message } of failures) expect(message).toMatch(/the broker closed it$/);
    });
  });
});
