import type { BrokerAddress } from './cluster/clusterFiles';
import { blocksOf } from './pageCode';

/** The heading of the section on windows in docs/guide/processing.md. */
export const WINDOWS = 'Write files and uploads in windows';

/** Like `replace`, but throws if the manual's code no longer has that part. */
export function replaced(code: string, part: string | RegExp, replacement: string): string {
  const changed = code.replace(part, replacement);
  if (changed === code) throw new Error(`${String(part)} is not in this code:\n${code}`);
  return changed;
}

interface SinkOptions {
  readonly brokers: readonly BrokerAddress[];
  /** The name of the topic and of the group. */
  readonly name: string;
}

/** The program of production.md around `code`, which gets a `stream` of text. */
export function sinkService(code: string, { brokers, name }: SinkOptions): string {
  const IMPORTS = /^import .*;$/gm;
  const [frame = ''] = blocksOf('guide/production.md', 'Stop cleanly');
  const [head = '', tail = ''] = frame.split(/for await .*(?=\} catch)/s);
  const start = head
    .replace('kafka1:9092,kafka2:9092', brokers.map(({ host, port }) => `${host}:${port}`).join())
    .replace(/thumbnails|images/g, name);
  const stream = `const [stream] = streams.get('${name}');`;
  return [...(code.match(IMPORTS) ?? []), start, stream, code.replace(IMPORTS, ''), tail].join('\n');
}
