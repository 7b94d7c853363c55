/** What a member has to join. It gets this as JSON in its first argument. */
export interface MemberJob {
  /** "host:port". */
  readonly broker: string;
  readonly topic: string;
  readonly group: string;
  readonly heartbeatMs: number;
  readonly sessionMs: number;
  /** Further settings, by the names of the Java consumer. */
  readonly settings?: Readonly<Record<string, string>>;
}

/** A write for each message would slow the member down. */
const PRINT_INTERVAL_MS = 100;

export function readMemberJob(): MemberJob {
  return JSON.parse(process.argv[2] ?? '{}') as MemberJob;
}

/** Returns a function that prints a line a little later. The process exits when its stdin ends. */
export function startPrinting(): (line: string) => void {
  let lines = '';
  setInterval(() => {
    process.stdout.write(lines);
    lines = '';
  }, PRINT_INTERVAL_MS);
  process.stdin.on('end', () => process.exit(0)).resume();
  return (line) => {
    lines += `${line}\n`;
  };
}

/** Returns a function that reports a message as a line "PARTITION OFFSET TIME", like java/Member.java. */
export function startReporting(): (partition: number, offset: number | string) => void {
  const print = startPrinting();
  return (partition, offset) => print(`${partition} ${offset} ${Date.now()}`);
}
