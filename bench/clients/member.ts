/**
 * The group, topic and settings of a group member. The member's process receives them as JSON in its first argument.
 */
export interface MemberJob {
  /** The bootstrap broker, as "host:port". */
  readonly broker: string;
  readonly topic: string;
  readonly group: string;
  readonly heartbeatMs: number;
  readonly sessionMs: number;
  /** Further settings, under the names that the Java consumer uses. */
  readonly settings?: Readonly<Record<string, string>>;
}

/** Output is buffered for this long, because a write for each message would slow the member down. */
const PRINT_INTERVAL_MS = 100;

export function readMemberJob(): MemberJob {
  return JSON.parse(process.argv[2] ?? '{}') as MemberJob;
}

/** Returns a function that buffers a line for the next write to stdout. Also exits the process when stdin ends. */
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
