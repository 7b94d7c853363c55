import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';

import type { Survey } from '../../admin/survey';
import { ConnectorError } from '../../common/errors';
import { errorText } from '../../common/errorText';
import type { Logger } from '../../common/logger';
import { ApiResponses, plainReply, type Reply } from './ApiResponses';
import type { Board } from './Board';
import { EventStreams } from './EventStreams';
import type { AccessCheck } from './AccessCheck';
import { EVENTS_PATH, GROUP_PARAMETER } from './views';

const API_PATH = '/api/groups';
/** It tells only that the process answers, so anybody may ask. */
const HEALTH_PATH = '/healthz';
const MAX_CONNECTIONS = 500;
const MIN_GZIP_BYTES = 500;
/** How long a client may take to send a request, and to read a response. */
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
  readonly board: Board;
  readonly accessCheck: AccessCheck;
  /** The files of the page, by their paths. */
  readonly assets: ReadonlyMap<string, Pick<Reply, 'type' | 'body'>>;
  readonly logger: Logger;
}

/** Serves the results of the rounds over HTTP. A request never causes one to the cluster. */
export class MonitorServer {
  readonly #parts: Parts;
  readonly #server: Server;
  readonly #streams: EventStreams;
  /** Null until the first round has ended. */
  #api: ApiResponses | null = null;
  /** The requests that wait for it. */
  readonly #waiting = new Set<(api: ApiResponses) => void>();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#streams = new EventStreams(parts.board);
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

  /** Resolves with the port. */
  async listen(address: string, port: number): Promise<number> {
    await once(this.#server.listen(port, address), 'listening');
    this.#server.on('error', (error) => this.#parts.logger.warn('a connection was not accepted', { error }));
    return (this.#server.address() as AddressInfo).port;
  }

  publish(result: Survey | ConnectorError): void {
    this.#parts.board.update(result);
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
    // Not with `URL`, which would drop the names `.` and `..` from the path. An absolute target overrides the header Host.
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
    // The last header keeps nginx from holding events back.
    response.writeHead(200, { ...HEADERS, 'Content-Type': 'text/event-stream', 'X-Accel-Buffering': 'no' });
    if (response.req.method === 'HEAD') response.end();
    else response.req.socket.once('close', this.#streams.open(response, group));
  }
}

function acceptsGzip({ headers }: IncomingMessage): boolean {
  const found = /(?:^|,)\s*gzip\s*(?:;\s*q=([\d.]+)\s*)?(?:,|$)/i.exec(headers['accept-encoding'] ?? '');
  return found !== null && Number(found[1] ?? 1) > 0;
}

/** The answers of a round are shared buffers, so each is compressed once. */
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
  // A response that nobody reads would stay in memory.
  const deadline = setTimeout(() => response.destroy(), REPLY_MS).unref();
  response.once('close', () => clearTimeout(deadline)).end(body);
}
