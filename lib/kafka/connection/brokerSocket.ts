import type { LookupAddress } from 'node:dns';
import type { OnReadOpts, Socket, TcpNetConnectOpts } from 'node:net';
import type { ConnectionOptions } from 'node:tls';

import { Deadline } from '../../common/Deadline';
import { ConnectorError } from '../../common/errors';
import { errorText, isHangUp } from '../../common/errorText';
import { addressesOf } from '../../common/hosts';
import { tlsOptions, type TlsSettings } from '../../security/connectionSecurity';
import { tlsAdvice } from '../../security/tlsAdvice';
import { brokerAddress } from './brokerVersions';
import { EarlyBytes, type BytesSink } from './EarlyBytes';
import { firstToConnect } from './firstToConnect';

export interface BrokerSocketOptions {
  readonly host: string;
  readonly port: number;
  /** Timeout for connecting, including the TLS handshake. */
  readonly timeoutMs: number;
  /** Without it, the connection is plaintext. */
  readonly tls?: TlsSettings | undefined;
  readonly signal?: AbortSignal;
}

/** An open connection. */
export interface BrokerSocket {
  /** Always has an 'error' listener, and never emits 'data'. */
  readonly socket: Socket;
  /** Starts reading. */
  readonly readInto: (sink: BytesSink) => void;
}

/** The parts of kafka-node's client that are used here. Its own types omit most of them. */
interface SocketSource {
  /** Set while the client shuts down; it then ignores closed sockets instead of looking for other brokers. */
  closing: boolean;
  /** Called when a connection opens, to send ApiVersions and to authenticate. */
  initializeBroker: () => void;
  /** Calls `tls.connect(port, host, sslOptions)` or `net.createConnection(port, host)`; the latter takes options for a port. */
  createBroker(
    host: string,
    port: number | ReadingOptions,
    longPolling: boolean,
  ): { readonly socket: KafkaNodeSocket };
}

/** With `onread`, Node reads into our own buffers. */
interface ConnectingOptions extends Pick<TcpNetConnectOpts, 'lookup'> {
  readonly onread: OnReadOpts;
}

type ReadingOptions = TcpNetConnectOpts & ConnectingOptions;

/** A socket with the properties that kafka-node adds. */
type KafkaNodeSocket = Socket & {
  /** Set to keep kafka-node from reconnecting when the socket closes. */
  closing?: boolean;
};

type SocketSourceClass = new (options: {
  readonly kafkaHost: string;
  readonly autoConnect: false;
  /** Passed to tls.connect; without it, the socket is plaintext. */
  readonly sslOptions?: ConnectionOptions & ConnectingOptions;
}) => SocketSource;

const MAX_PORT = 65_535;
/** If an address has not connected after this time, the host's next address is tried in parallel. */
const HEAD_START_MS = 250;

const noop = (): void => undefined;

/**
 * Loads kafka-node's client, which takes longer than a program that never connects should have to wait. `import()` would
 * fail in jest, and bundlers follow a `require` with a literal name. It blocks the event loop once, so call it before
 * starting a timeout.
 */
export function loadSocketSource(): SocketSourceClass {
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  return require('kafka-node/lib/kafkaClient') as SocketSourceClass;
}

/**
 * Opens a connection to a broker through whichever address of its host is reachable. Node itself would try them one after the
 * other and allow each but the last only 250 ms, whatever the timeout is.
 */
export async function openBrokerSocket(options: BrokerSocketOptions): Promise<BrokerSocket> {
  const Source = loadSocketSource();
  const { host, timeoutMs: limitMs, signal } = options;
  const addresses = await new Deadline(limitMs, signal).run(() => addressesOf(host)).catch(() => []);
  if (addresses.length < 2) return openSocket(Source, options);
  return firstToConnect({
    among: addresses,
    headStartMs: HEAD_START_MS,
    signal,
    attempt: (address, ending) => openSocket(Source, { ...options, signal: ending }, address),
    discard: ({ socket }) => socket.destroy(),
  });
}

/**
 * Opens a connection to a broker through kafka-node, which creates the plaintext or TLS socket.
 * After that, kafka-node no longer touches the socket: it neither writes to it, reads from it nor reconnects. Its parser does
 * not limit the length of a response and fails on malformed ones, and its retries would continue unnoticed.
 */
function openSocket(
  Source: SocketSourceClass,
  options: BrokerSocketOptions,
  address?: LookupAddress,
): Promise<BrokerSocket> {
  const { timeoutMs, tls, signal } = options;
  const broker = brokerAddress(options);
  const failure = (why: string, cause?: unknown): ConnectorError => {
    const advice = tls && tlsAdvice(cause);
    // Node's message about a certificate for another host may end with an empty list.
    const what = advice === undefined ? why : `${why.replace(/[: ]+$/, '')}: ${advice}`;
    const text = `cannot connect to broker ${broker}: ${what}`;
    return new ConnectorError(advice === undefined ? 'BROKER_UNREACHABLE' : 'BROKER_ERROR', text, {
      broker,
      cause,
    });
  };
  /** A plaintext listener reads the first bytes of TLS as the length of a huge request, and closes the connection. */
  const hint = tls
    ? '; if this happens every time, the listener does not use TLS: check security.protocol'
    : '';
  const opened = tls ? 'secureConnect' : 'connect';
  return new Promise((resolve, reject) => {
    if (signal?.aborted) {
      reject(failure('aborted', signal.reason));
      return;
    }
    const bytes = new EarlyBytes();
    let socket: Socket;
    try {
      socket = createSocket(Source, options, {
        onread: bytes.onread,
        ...(address && { lookup: alwaysTo(address) }),
      });
    } catch (error) {
      reject(failure(errorText(error), error));
      return;
    }
    const settle = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', onAbort);
      socket.off(opened, onConnect).off('error', onError).off('close', onClose);
    };
    const fail = (why: string, cause?: unknown): void => {
      settle();
      socket.destroy();
      reject(failure(why, cause));
    };
    const onConnect = (): void => {
      settle();
      socket.setNoDelay(true);
      resolve({
        socket,
        readInto: (sink) => {
          bytes.goTo(sink);
          socket.resume();
        },
      });
    };
    const onError = (error: Error): void => fail(`${errorText(error)}${isHangUp(error) ? hint : ''}`, error);
    const onClose = (): void => fail(`the connection was closed immediately${hint}`);
    const onAbort = (): void => fail('aborted', signal?.reason);
    const timer = setTimeout(() => fail(`not open within ${timeoutMs} ms${hint}`), timeoutMs);
    signal?.addEventListener('abort', onAbort);
    socket.on(opened, onConnect).on('error', onError).on('close', onClose);
  });
}

/** Keeps the host name for the certificate check. */
function alwaysTo({ address, family }: LookupAddress): NonNullable<TcpNetConnectOpts['lookup']> {
  return (_host, { all }, callback) => {
    if (all === true) callback(null, [{ address, family }]);
    else callback(null, address, family);
  };
}

function createSocket(
  Source: SocketSourceClass,
  { host, port, tls }: BrokerSocketOptions,
  connecting: ConnectingOptions,
): Socket {
  // Node rejects such a port too, but only after creating a handle that nothing could close.
  if (!Number.isInteger(port) || port < 1 || port > MAX_PORT) throw new RangeError(`${port} is not a port`);
  const source = new Source({
    kafkaHost: `${host}:${port}`,
    autoConnect: false,
    ...(tls && { sslOptions: { ...tlsOptions(host, tls), ...connecting } }),
  });
  source.closing = true;
  source.initializeBroker = noop;
  const { socket } = source.createBroker(host, tls ? port : { host, port, ...connecting }, true);
  socket.closing = true;
  socket.removeAllListeners('data');
  socket.on('error', noop);
  tls?.contexts.watch(socket);
  socket.pause();
  return socket;
}
