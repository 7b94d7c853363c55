import { field, struct } from './encoding/struct';
import { array, bytes, int16, int64, lenientBytes, nullableString, string } from './encoding/types';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

/**
 * The layout of SaslHandshake (KIP-43). After a handshake in version 0, the client sends its SASL tokens as raw frames.
 * After a handshake in version 1, it sends them in SaslAuthenticate requests.
 */
export const SASL_HANDSHAKE = {
  key: 17,
  name: 'SaslHandshake',
  flexibleSince: Infinity,
  clientVersions: { min: 0, max: 1 },
  request: struct({ mechanism: field(string) }),
  response: struct({ errorCode: field(int16), mechanisms: field(array(string)) }),
} satisfies Api;

/** The layout of SaslAuthenticate (KIP-152). Version 1 adds the lifetime of the login to the response (KIP-368). */
export const SASL_AUTHENTICATE = {
  key: 36,
  name: 'SaslAuthenticate',
  flexibleSince: 2,
  clientVersions: { min: 0, max: 2 },
  request: struct({ authBytes: field(bytes) }),
  response: struct({
    errorCode: field(int16),
    errorMessage: field(nullableString),
    authBytes: field(lenientBytes),
    sessionLifetimeMs: field(int64, { since: 1 }),
  }),
} satisfies Api;

export interface SaslHandshakeResponse {
  readonly errorCode: number;
  /** The mechanisms that the listener supports. */
  readonly mechanisms: readonly string[];
}

export interface SaslAuthenticateResponse {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly token: Buffer;
  /**
   * How long the login is valid, or 0 if there is no limit. The broker sets it only in the last response of a login.
   */
  readonly lifetimeMs: number;
}

export function saslHandshakeRequest(mechanism: string): KafkaRequest<SaslHandshakeResponse> {
  return declaredRequest(SASL_HANDSHAKE, { mechanism }, (response) => response);
}

export function saslAuthenticateRequest(token: Buffer): KafkaRequest<SaslAuthenticateResponse> {
  return declaredRequest(SASL_AUTHENTICATE, { authBytes: token }, (response) => ({
    errorCode: response.errorCode,
    errorMessage: response.errorMessage,
    token: response.authBytes,
    lifetimeMs: response.sessionLifetimeMs,
  }));
}
