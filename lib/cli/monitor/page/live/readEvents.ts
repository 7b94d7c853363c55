import type { Events } from '../../views';

const NAME_FIELD = 'event: ';
const DATA_FIELD = 'data: ';
const UNAUTHORIZED = 401;

export type ServerEvent = {
  [Name in keyof Events]: { readonly name: Name; readonly data: Events[Name] };
}[keyof Events];

/**
 * The events of one connection, until it ends for any reason. The server writes the data of each on one line.
 *
 * An `EventSource` would keep the main thread busy for much longer with the megabyte that a large group has.
 *
 * @param onRefused - called if the server does not accept the password
 */
export async function* readEvents(
  path: string,
  signal: AbortSignal,
  onRefused: () => void,
): AsyncGenerator<ServerEvent> {
  let name = '';
  for await (const line of readLines(path, signal, onRefused)) {
    if (signal.aborted) return;
    if (line.startsWith(NAME_FIELD)) name = line.slice(NAME_FIELD.length);
    if (line.startsWith(DATA_FIELD))
      yield { name, data: JSON.parse(line.slice(DATA_FIELD.length)) as unknown } as ServerEvent;
  }
}

/** Leaves out a line that the end of the connection has cut off. */
async function* readLines(path: string, signal: AbortSignal, onRefused: () => void): AsyncGenerator<string> {
  // The page's own URL may have a password, which `fetch` refuses.
  const url = new URL(path, location.origin + location.pathname);
  try {
    const { ok, status, body } = await fetch(url, {
      signal,
      cache: 'no-store',
      headers: { Accept: 'text/event-stream' },
    });
    if (status === UNAUTHORIZED) onRefused();
    if (!ok || body === null) return;
    const reader = body.pipeThrough(new TextDecoderStream()).getReader();
    let line = '';
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      const [rest = '', ...starts] = chunk.value.split('\n');
      line += rest;
      for (const start of starts) {
        yield line;
        line = start;
      }
    }
  } catch {
    // Browsers do not tell why a connection has failed.
  }
}
