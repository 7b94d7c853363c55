import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';

import { backoff } from '../../common/backoff';
import { Deadline, retry } from '../../common/Deadline';
import { errorText } from '../../common/errorText';
import { tlsOptions, type TlsSettings } from '../connectionSecurity';
import { tlsAdvice } from '../tlsAdvice';
import { oauthBearer } from './oauthBearer';
import type { OAuthToken } from './OAuthToken';
import type { SaslLogin } from './SaslExchange';

/**
 * The timeout for getting a token from the OAuth server, including retries. It is shorter than the time that a login
 * waits for its SASL mechanism. The user therefore sees why the token request failed, and not just that the login has
 * timed out.
 */
const TIMEOUT_MS = 9000;
/**
 * The maximum number of retries of a token request. The delays between the retries add up to about 3 s, so the retries
 * end before the admin client gives up on connecting to a broker.
 */
const MAX_RETRIES = 5;
const BACKOFF = { firstMs: 100, maxMs: 2000 };
const MAX_RESPONSE_BYTES = 1 << 20;

/** The token endpoint of an OAuth server, and the client credentials to use there. */
export interface TokenEndpoint {
  readonly url: URL;
  /** The TLS settings for an https URL. Undefined for an http URL. */
  readonly tls: TlsSettings | undefined;
  readonly clientId: string;
  readonly clientSecret: string;
  readonly scope: string | undefined;
  /**
   * True if the client id and secret are URL-encoded before they are sent. RFC 6749 requires this, but some servers do
   * not decode them.
   */
  readonly encodesCredentials: boolean;
  readonly extensions: Readonly<Record<string, string>>;
}

/**
 * Returns an OAUTHBEARER login that gets its tokens from an OAuth server with the client credentials grant (KIP-768).
 */
export function tokenEndpointLogin(endpoint: TokenEndpoint): SaslLogin {
  // Track the open connections. They share one token request, which is aborted only when all of them have closed.
  const connections = new Set<AbortSignal>();
  let needed = new AbortController();
  const login = oauthBearer(() => fetchToken(endpoint, needed.signal));
  const remove = (connection: AbortSignal): void => {
    connections.delete(connection);
    if (connections.size > 0) return;
    needed.abort();
    needed = new AbortController();
  };
  return {
    mechanism: login.mechanism,
    exchange(context) {
      const { signal } = context;
      if (!signal.aborted && !connections.has(signal)) {
        connections.add(signal);
        signal.addEventListener('abort', () => remove(signal), { once: true });
      }
      return login.exchange(context);
    },
  };
}

interface Failure {
  readonly problem: string;
  readonly isRetriable: boolean;
}

/**
 * Requests a token. It retries after a network error, or the HTTP status 408, 429 or 5xx. Other failures, such as an
 * untrusted certificate, would only happen again.
 */
async function fetchToken(endpoint: TokenEndpoint, needed: AbortSignal): Promise<OAuthToken> {
  // The error message omits the URL's query string, which may contain a secret.
  const failed = (problem: string): Error =>
    new Error(`no token from ${endpoint.url.origin}${endpoint.url.pathname}: ${problem}`);
  const late = (): Error => failed(`no response within ${TIMEOUT_MS} ms`);
  const deadline = new Deadline(TIMEOUT_MS, needed);
  const result = await retry(deadline, () => deadline.run((signal) => requestToken(endpoint, signal), late), {
    pauseMs: (last, retries) =>
      'token' in last || !last.isRetriable || retries === MAX_RETRIES ? null : backoff(retries, BACKOFF),
  });
  if ('token' in result) return result;
  throw failed(result.problem);
}

async function requestToken(endpoint: TokenEndpoint, signal: AbortSignal): Promise<OAuthToken | Failure> {
  const sentAt = Date.now();
  try {
    const send = (): Promise<IncomingMessage> => post(endpoint, signal);
    const response = await (endpoint.tls?.contexts.withEachKey(send) ?? send());
    const fields = await fieldsOf(response);
    const { statusCode: status = 0 } = response;
    if (status !== 200 && status !== 201) {
      return {
        problem: `HTTP status ${status}${reasonIn(fields, endpoint)}`,
        isRetriable: status >= 500 || status === 408 || status === 429,
      };
    }
    const token = fields['access_token'];
    if (typeof token !== 'string') {
      return {
        problem: 'the response is not JSON of at most 1 MiB with an access_token',
        isRetriable: false,
      };
    }
    const seconds = Number(fields['expires_in']);
    const expiresAt = seconds > 0 ? sentAt + seconds * 1000 : undefined;
    return { token, expiresAt, extensions: endpoint.extensions };
  } catch (error) {
    const isTls = tlsAdvice(error) !== undefined;
    const advice = isTls ? ' (TLS to this server uses the ssl.* options of the login module)' : '';
    return { problem: errorText(error) + advice, isRetriable: !isTls };
  }
}

/** Sends the token request. Redirects are not followed, because they would send the client secret to another server. */
function post(endpoint: TokenEndpoint, signal: AbortSignal): Promise<IncomingMessage> {
  const { url, tls, clientId, clientSecret, scope, encodesCredentials } = endpoint;
  const credentials = [clientId, clientSecret].map((text) => (encodesCredentials ? formEncoded(text) : text));
  const options = {
    method: 'POST',
    agent: false,
    signal,
    headers: {
      Accept: 'application/json',
      Authorization: `Basic ${Buffer.from(credentials.join(':')).toString('base64')}`,
      'Content-Type': 'application/x-www-form-urlencoded',
      // Node sends none by itself, and some firewalls refuse a request without one.
      'User-Agent': 'zookeeper-consumer-connector',
    },
  };
  return new Promise((resolve, reject) => {
    const request = tls
      ? httpsRequest(url, { ...options, ...tlsOptions(url.hostname.replace(/^\[|\]$/g, ''), tls) }, resolve)
      : httpRequest(url, options, resolve);
    request.on('error', reject).once('socket', (socket) => tls?.contexts.watch(socket));
    request.end(`grant_type=client_credentials${scope === undefined ? '' : `&scope=${formEncoded(scope)}`}`);
  });
}

function formEncoded(text: string): string {
  return new URLSearchParams({ '': text }).toString().slice(1);
}

/** Reads the JSON body of a response. Returns an empty object if the body is too large or is not JSON. */
async function fieldsOf(response: AsyncIterable<Buffer>): Promise<Readonly<Record<string, unknown>>> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of response) {
    length += chunk.length;
    if (length > MAX_RESPONSE_BYTES) return {};
    chunks.push(chunk);
  }
  try {
    return (JSON.parse(Buffer.concat(chunks).toString()) ?? {}) as Record<string, unknown>;
  } catch {
    return {};
  }
}

/**
 * Returns the `error` and `error_description` of an OAuth error response (RFC 6749) as text for an error message. A
 * field is omitted if it contains the client secret.
 */
function reasonIn(fields: Readonly<Record<string, unknown>>, { clientSecret }: TokenEndpoint): string {
  const secrets = [clientSecret, formEncoded(clientSecret), 'Basic '];
  return [fields['error'], fields['error_description']]
    .filter((text) => typeof text === 'string')
    .filter((text) => !secrets.some((secret) => text.includes(secret)))
    .map((text) => `, ${text}`)
    .join('');
}
