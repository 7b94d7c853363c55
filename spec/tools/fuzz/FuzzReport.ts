export class FuzzReport {
  cases = 0;
  /** The number of cases in which the fuzzer recomputed the checksums after damaging the response. */
  withFixedChecksum = 0;
  /** The number of cases whose damaged response still has a valid layout for its Fetch version. */
  rightLayout = 0;
  /** The number of cases whose response has a valid layout and whose messages were read without a checksum error. */
  pastChecksum = 0;
  /** The number of message sets that were read. */
  sets = 0;
  messages = 0;
  /** The number of errors by error code, including errors in the layout of responses. */
  readonly errors = new Map<string, number>();
  /** How often each corruption was used. */
  readonly kinds = new Map<string, number>();
  /** For each Kafka API, how many of `LayoutCheck`'s damaged responses the client accepted and rejected. */
  readonly layouts = new Map<string, number>();
  elapsedMs = 0;

  count(map: Map<string, number>, key: string): void {
    map.set(key, (map.get(key) ?? 0) + 1);
  }

  toString(): string {
    const share = (count: number): string =>
      `${count} (${Math.round((100 * count) / Math.max(1, this.cases))}%)`;
    const table = (map: ReadonlyMap<string, number>): string =>
      [...map]
        .sort(([, one], [, other]) => other - one)
        .map(([key, count]) => `  ${String(count).padStart(9)}  ${key}\n`)
        .join('');
    return (
      `${this.cases} cases in ${(this.elapsedMs / 1000).toFixed(1)} s\n` +
      `checksums updated:        ${share(this.withFixedChecksum)}\n` +
      `valid response layout:    ${share(this.rightLayout)}\n` +
      `and valid checksums:      ${share(this.pastChecksum)}\n` +
      `sets read: ${this.sets}, messages delivered: ${this.messages}\n` +
      `errors by code:\n${table(this.errors)}` +
      `responses of all requests:\n${table(this.layouts)}` +
      `corruptions:\n${table(this.kinds)}`
    );
  }
}
