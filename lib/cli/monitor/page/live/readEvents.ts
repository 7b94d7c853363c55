import type { Events } from '../../views';

const NAME_FIELD = 'event: ';
const DATA_FIELD = 'data: ';
const UNAUTHORIZED = 401;

export type ServerEvent = {
  [Name in keyof Events]: { readonly name: Name; readonly data: Events[Name] };
}[keyof Events];

/**
 * Yields the server-sent events of one connection, until the connection ends for any reason. The server writes each
 * event's data on a single line.
 *
 * `EventSource` is not used, because it blocks the main thread much longer on the megabyte-sized events of a large
 * group.
 *
 * @param onRefused - called if the server rejects the password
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

/** Yields the lines of the response. An incomplete last line is dropped. */
async function* readLines(path: string, signal: AbortSignal, onRefused: () => void): AsyncGenerator<string> {
  // Build the URL from the origin, because the page's own URL may contain a password, and `fetch` rejects such URLs.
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
    // Just end the iteration. Browsers do not say why a connection failed, so the error has nothing to report.
  }
}
