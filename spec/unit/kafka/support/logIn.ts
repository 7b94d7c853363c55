import { inspect } from 'node:util';

import type { ConnectorError } from '../../../../lib/common/errors';
import {
  BrokerConnection,
  type BrokerConnectionOptions,
  type BrokerEndpoint,
} from '../../../../lib/kafka/connection/BrokerConnection';
import type { PasswordSettings, SaslMechanism } from '../../../../lib/security/connectionSecurity';
import { respondWithBlob } from './blob';
import { array, int16, string } from './bytes';
import { failureOf } from './failureOf';
import { apiVersionsBody, FakeBroker, frame, type Handler, MODERN } from './FakeBroker';
import { leavesNothing } from './leavesNothing';
import {
  CREDENTIALS,
  MECHANISMS,
  SASL_AUTHENTICATE,
  SASL_HANDSHAKE,
  saslListener,
  type SaslListenerOptions,
} from './saslListener';

export const NAMES = Object.keys(MECHANISMS) as readonly SaslMechanism[];
export const VERSIONS = [0, 1] as const;
export const WAYS = VERSIONS.flatMap((version) => NAMES.map((mechanism) => ({ version, mechanism })));
export const WRONG_PASSWORD = 'a-wrong-password';

/** Above the maximum length of a response during a login. */
export const LARGE_BYTES = 1_000_000;

export function optionsFor(
  sasl: Partial<PasswordSettings> = {},
  options: Partial<BrokerConnectionOptions> = {},
): BrokerConnectionOptions {
  return {
    clientId: 'spec',
    timeoutMs: 20_000,
    maxFrameBytes: 2 * LARGE_BYTES,
    security: { protocol: 'SASL_PLAINTEXT', sasl: { mechanism: 'PLAIN', ...CREDENTIALS, ...sasl } },
    ...options,
  };
}

export function listener(
  { version, mechanism }: { readonly version: 0 | 1; readonly mechanism: SaslMechanism },
  options: Partial<SaslListenerOptions> = {},
): Handler {
  const { start, tokens } = MECHANISMS[mechanism];
  return saslListener({
    version,
    tokens,
    mechanisms: { [mechanism]: start },
    handler: respondWithBlob,
    ...options,
  });
}

/** Returns the error of a failed connection, and checks that nothing is left open and no secret revealed. */
export async function refusal(
  handler: Handler,
  options: BrokerConnectionOptions,
  known: Partial<BrokerEndpoint> = {},
): Promise<ConnectorError> {
  let failure: ConnectorError | undefined;
  await leavesNothing(async () => {
    await using broker = await FakeBroker.start(handler);
    failure = await failureOf(BrokerConnection.connect({ ...broker.endpoint, ...known }, options));
    expect(failure.context.broker).toBe(`127.0.0.1:${broker.endpoint.port}`);
    // A second connection would mean that it was taken for an old broker.
    expect(broker.sockets).toHaveLength(1);
  });
  if (failure === undefined) throw new Error('No connection was attempted');
  const sasl = options.security?.sasl;
  expectNoSecret(failure, sasl && 'password' in sasl ? sasl.password : WRONG_PASSWORD);
  return failure;
}

function expectNoSecret(failure: ConnectorError, password: string): void {
  const everything = inspect(failure, { depth: 20, showHidden: true, maxStringLength: null });
  const token = Buffer.from(password);
  expect(everything).not.toContain(password);
  expect(everything).not.toContain(token.toString('base64').slice(0, -4));
  // Buffers are printed byte by byte.
  expect(everything.replaceAll(' ', '')).not.toContain(token.toString('hex'));
}

export const responding =
  (responses: Readonly<Record<number, Buffer>>): Handler =>
  ({ socket, apiKey, correlationId }) => {
    const body = responses[apiKey];
    if (body) socket.write(frame(correlationId, body));
  };

export const WITH_LOGIN = apiVersionsBody([...MODERN, [SASL_HANDSHAKE, 0, 1], [SASL_AUTHENTICATE, 0, 0]]);
export const HANDSHAKE_DONE = Buffer.concat([int16(0), array([[string('PLAIN')]])]);
