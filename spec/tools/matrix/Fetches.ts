import type { ResponseFields } from '../../support/proxy/kafkaFrames';
import type { KafkaTap } from '../../support/proxy/KafkaTap';
import { fetchedSets, type FetchedSet } from './fetchedSets';

/**
 * Records the Fetch version, message format and codec of each message set that this package's consumers fetch. Fetches
 * by the JVM consumers in the same group are ignored.
 */
export class Fetches {
  /** An error message for each response that could not be decoded. */
  readonly errors: string[] = [];
  readonly #sets: (FetchedSet & { readonly version: number })[] = [];

  constructor(taps: readonly KafkaTap[]) {
    for (const tap of taps) {
      tap.rewrite('Fetch', (response, { header: { clientId, version } }) => {
        if (clientId?.startsWith('member')) this.#record(version, response);
        return undefined;
      });
    }
  }

  /** Returns the distinct values of a field among the fetched message sets of a topic, in ascending order. */
  valuesOf(topic: string, field: 'version' | 'format' | 'codec'): string[] {
    const values = this.#sets.filter((set) => set.topic === topic).map((set) => String(set[field]));
    return [...new Set(values)].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  }

  #record(version: number, response: ResponseFields<'Fetch'>): void {
    try {
      for (const set of fetchedSets(response)) this.#sets.push({ ...set, version });
    } catch (error) {
      this.errors.push(`cannot decode a response to Fetch v${version}: ${String(error)}`);
    }
  }
}
