import { once } from 'node:events';
import { connect } from 'node:net';

const LIMIT_MS = 90_000;

/**
 * The zoo.cfg setting that enables the four-letter commands `cons` and `wchp`. By default, newer servers respond only
 * to `srvr`. Pass it to a test cluster as `zookeeperProperties`.
 */
export const MORE_WORDS = { '4lw.commands.whitelist': 'srvr,cons,wchp' };

/** The response of a ZooKeeper server to a command such as `cons` (connections) or `wchp` (watches by path). */
export async function fourLetterWord(
  { host, port }: { readonly host: string; readonly port: number },
  word: 'cons' | 'wchp' | 'srvr',
): Promise<string> {
  const socket = connect({ host, port });
  socket.setTimeout(LIMIT_MS, () => socket.destroy(new Error(`no response to ${word}`)));
  const chunks: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => chunks.push(chunk));
  const ended = once(socket, 'close'); // rejects if the socket has an error
  socket.write(word);
  await ended;
  return Buffer.concat(chunks).toString();
}

/** Sends ZooKeeper's `cons` command to `server`, and returns one output line for each connection of `sessionId`. */
export async function connectionsOf(
  server: { readonly host: string; readonly port: number },
  sessionId: string,
): Promise<string[]> {
  const lines = (await fourLetterWord(server, 'cons')).split('\n');
  return lines.filter((line) => line.includes(`sid=${sessionId},`));
}

/**
 * Returns the sorted paths on which the session `sessionId` has a data watch on `server`. Child watches are not
 * included, because ZooKeeper's `wchp` command does not list them.
 */
export async function dataWatchesOf(
  server: { readonly host: string; readonly port: number },
  sessionId: string,
): Promise<string[]> {
  const paths: string[] = [];
  let path = '';
  // `wchp` prints each path on its own line, followed by one indented line for each session that watches the path.
  for (const line of (await fourLetterWord(server, 'wchp')).split('\n')) {
    if (line.startsWith('/')) path = line;
    else if (line.trim() === sessionId) paths.push(path);
  }
  return paths.sort();
}
