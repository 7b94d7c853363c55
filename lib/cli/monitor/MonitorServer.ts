import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';

import type { Survey } from '../../admin/survey';
import { ConnectorError } from '../../common/errors';
import { errorText } from '../../common/errorText';
import type { Logger } from '../../common/logger';
import { ApiResponses, plainReply, type Reply } from './ApiResponses';
import type { MonitorState } from './MonitorState';
import { EventStreams } from './EventStreams';
import type { AccessCheck } from './AccessCheck';
import { EVENTS_PATH, GROUP_PARAMETER } from './views';

const API_PATH = '/api/groups';
/** The liveness endpoint. It needs no password, because it only reveals that the process is responding. */
const HEALTH_PATH = '/healthz';
const MAX_CONNECTIONS = 500;
const MIN_GZIP_BYTES = 500;
/** The timeouts for a client to send its request, and to read the response. */
const REQUEST_MS = 10_000;
const REPLY_MS = 60_000;

const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
];

const HEADERS = {
  'Content-Security-Policy': POLICY.join('; '),
  'X-Content-Type-Options': 'nosniff',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
  'Cache-Control': 'no-store',
};

interface Parts {
  readonly state: MonitorState;
  readonly accessCheck: AccessCheck;
  /** The static files of the web page, keyed by URL path. */
  readonly assets: ReadonlyMap<string, Pick<Reply, 'type' | 'body'>>;
  readonly logger: Logger;
}

/**
 * The HTTP server of the monitor. It serves data that is read from the cluster at regular intervals. An HTTP request
 * never triggers a request to the cluster.
 */
export class MonitorServer {
  readonly #parts: Parts;
  readonly #server: Server;
  readonly #streams: EventStreams;
  /** The API responses for the latest poll of the cluster. Null until the first attempt to read it has ended. */
  #api: ApiResponses | null = null;
  /** Callbacks of the API requests that are waiting for the first poll of the cluster. */
  readonly #waiting = new Set<(api: ApiResponses) => void>();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#streams = new EventStreams(parts.state);
    this.#server = createServer(
      { requestTimeout: REQUEST_MS, headersTimeout: REQUEST_MS },
      (request, response) => {
        try {
          this.#handle(request, response);
        } catch (error) {
          parts.logger.error(`a request has failed: ${errorText(error)}`);
          response.destroy();
        }
      },
    );
    this.#server.maxConnections = MAX_CONNECTIONS;
  }

  /** Starts listening, and resolves with the actual port. */
  async listen(address: string, port: number): Promise<number> {
    await once(this.#server.listen(port, address), 'listening');
    this.#server.on('error', (error) => this.#parts.logger.warn('a connection was not accepted', { error }));
    return (this.#server.address() as AddressInfo).port;
  }

  publish(result: Survey | ConnectorError): void {
    this.#parts.state.update(result);
    this.#streams.publish(!ConnectorError.is(result));
    this.#api = new ApiResponses(result);
    for (const respond of this.#waiting) respond(this.#api);
    this.#waiting.clear();
  }

  async close(): Promise<void> {
    this.#streams.close();
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#server.closeAllConnections();
    await closed;
  }

  #handle({ method, headers, url = '' }: IncomingMessage, response: ServerResponse): void {
    // Parse the request's URL by hand. The `URL` class would remove the path segments `.` and `..`, which can be group
    // names. If the request line has an absolute URL, its host overrides the Host header.
    const [, host = headers.host, given = '', query] =
      /^(?:https?:\/\/([^/?]*))?([^?]*)(.*)$/is.exec(url) ?? [];
    const path = given || '/';
    const refusal = this.#parts.accessCheck.refusalOf({ method, headers: { ...headers, host } });
    const asset = this.#parts.assets.get(path);
    if (path === HEALTH_PATH && (method === 'GET' || method === 'HEAD'))
      send(response, plainReply(200, 'ok'));
    else if (refusal !== null) send(response, refusal);
    else if (asset !== undefined) send(response, { ...asset, status: 200 });
    else if (path === EVENTS_PATH) this.#stream(response, new URLSearchParams(query).get(GROUP_PARAMETER));
    else if (path === '/metrics') this.#reply(response, (api) => api.metrics());
    else if (path === API_PATH) this.#reply(response, (api) => api.groups());
    else if (path.startsWith(`${API_PATH}/`)) this.#replyWithGroup(response, path.slice(API_PATH.length + 1));
    else
      send(response, plainReply(404, `Nothing is here. Try /, ${API_PATH}, ${API_PATH}/NAME or /metrics.`));
  }

  #replyWithGroup(response: ServerResponse, encoded: string): void {
    let name: string;
    try {
      name = decodeURIComponent(encoded);
    } catch {
      send(response, plainReply(400, 'The name of the group is not percent-encoded UTF-8; write % as %25.'));
      return;
    }
    this.#reply(response, (api) => api.group(name));
  }

  #reply(response: ServerResponse, replyOf: (api: ApiResponses) => Reply): void {
    const respond = (api: ApiResponses): void => send(response, replyOf(api));
    if (this.#api !== null) {
      respond(this.#api);
      return;
    }
    this.#waiting.add(respond);
    response.once('close', () => this.#waiting.delete(respond));
  }

  #stream(response: ServerResponse, group: string | null): void {
    if (this.#streams.isFull) {
      send(response, plainReply(503, 'Too many pages are open.', { 'Retry-After': '10' }));
      return;
    }
    // X-Accel-Buffering stops nginx from buffering the events.
    response.writeHead(200, { ...HEADERS, 'Content-Type': 'text/event-stream', 'X-Accel-Buffering': 'no' });
    if (response.req.method === 'HEAD') response.end();
    else response.req.socket.once('close', this.#streams.open(response, group));
  }
}

function acceptsGzip({ headers }: IncomingMessage): boolean {
  const found = /(?:^|,)\s*gzip\s*(?:;\s*q=([\d.]+)\s*)?(?:,|$)/i.exec(headers['accept-encoding'] ?? '');
  return found !== null && Number(found[1] ?? 1) > 0;
}

/**
 * A cache of gzipped response bodies, keyed by the uncompressed buffer. Responses with the same data share that buffer,
 * so it is compressed only once.
 */
const compressed = new WeakMap<Buffer, Buffer>();

function gzipped(body: Reply['body']): Buffer {
  const bytes = typeof body === 'string' ? Buffer.from(body) : body;
  const result = compressed.get(bytes) ?? gzipSync(bytes, { level: 1 });
  compressed.set(bytes, result);
  return result;
}

function send(response: ServerResponse, { status, type, body: plain, headers }: Reply): void {
  const isGzip = plain.length >= MIN_GZIP_BYTES && acceptsGzip(response.req);
  const body = isGzip ? gzipped(plain) : plain;
  response.writeHead(status, {
    ...HEADERS,
    ...headers,
    ...(isGzip && { 'Content-Encoding': 'gzip' }),
    Vary: 'Accept-Encoding',
    'Content-Type': type,
    'Content-Length': Buffer.byteLength(body),
  });
  // Close the connection if the client does not read the response, which would otherwise stay in memory.
  const deadline = setTimeout(() => response.destroy(), REPLY_MS).unref();
  response.once('close', () => clearTimeout(deadline)).end(body);
}
