import type { KafkaRequest } from './wire';

/** The versions of one request that a broker supports. */
export interface ApiVersionRange {
  readonly apiKey: number;
  readonly min: number;
  readonly max: number;
}

export interface ApiVersionsResponse {
  readonly errorCode: number;
  readonly apis: readonly ApiVersionRange[];
}

const API_KEY = 18;

/** Supported since 0.10.0. Older brokers close the connection (0.8) or never respond (0.9). */
export function apiVersionsRequest(): KafkaRequest<ApiVersionsResponse> {
  return {
    apiKey: API_KEY,
    apiVersion: 0,
    name: 'ApiVersions v0',
    write: () => undefined,
    read: (reader) => ({
      errorCode: reader.int16(),
      apis: reader.array(6, () => ({ apiKey: reader.int16(), min: reader.int16(), max: reader.int16() })),
    }),
  };
}
