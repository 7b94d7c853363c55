import type { KafkaRequest } from './wire';

export const SASL_HANDSHAKE_API_KEY = 17;
export const SASL_AUTHENTICATE_API_KEY = 36;

export interface SaslHandshakeResponse {
  readonly errorCode: number;
  /** The mechanisms that the listener supports. */
  readonly mechanisms: readonly string[];
}

export interface SaslAuthenticateResponse {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly token: Buffer;
  /** How long the login is valid, in the last response of a login; 0 for no limit. */
  readonly lifetimeMs: number;
}

/** KIP-43. After version 0, the client sends raw tokens; after version 1 (KIP-152), SaslAuthenticate requests. */
export function saslHandshakeRequest(version: 0 | 1, mechanism: string): KafkaRequest<SaslHandshakeResponse> {
  return {
    apiKey: SASL_HANDSHAKE_API_KEY,
    apiVersion: version,
    name: `SaslHandshake v${version}`,
    write: (writer) => writer.string(mechanism),
    read: (reader) => ({ errorCode: reader.int16(), mechanisms: reader.array(2, () => reader.string()) }),
  };
}

/** KIP-152. Version 1 (KIP-368, Kafka 2.2) adds the lifetime of the login. */
export function saslAuthenticateRequest(
  version: 0 | 1,
  token: Buffer,
): KafkaRequest<SaslAuthenticateResponse> {
  return {
    apiKey: SASL_AUTHENTICATE_API_KEY,
    apiVersion: version,
    name: `SaslAuthenticate v${version}`,
    write: (writer) => writer.bytes(token),
    read: (reader) => ({
      errorCode: reader.int16(),
      errorMessage: reader.nullableString(),
      token: reader.bytes(),
      // In two halves, because a broker may be configured with more than 2^53.
      lifetimeMs: version === 0 ? 0 : reader.int32() * 2 ** 32 + (reader.int32() >>> 0),
    }),
  };
}
