import type { OnReadOpts, Socket, TcpNetConnectOpts } from 'node:net';
import { connect as connectWithTls, type ConnectionOptions } from 'node:tls';

import { Deadline } from '../../common/Deadline';
import { ConnectorError } from '../../common/errors';
import { errorText, isHangUp } from '../../common/errorText';
import { atAddress, type Server } from '../../common/HostAddresses';
import { ResponseTimer } from '../../common/ResponseTimer';
import { socketFrom, type SocketFactory } from '../../common/socketFactory';
import { tlsOptions, type TlsSettings } from '../../security/connectionSecurity';
import { tlsAdvice } from '../../security/tlsAdvice';
import { brokerAddress } from './brokerVersions';
import { abortText } from './ConnectTimeout';
import { EarlyBytes, type BytesSink } from './EarlyBytes';

export interface BrokerSocketOptions extends Server {
  /** Timeout for connecting, including the TLS handshake. */
  readonly timeoutMs: number;
  /** The TLS settings. If they are undefined, the connection is plaintext. */
  readonly tls?: TlsSettings | undefined;
  readonly socketFactory?: SocketFactory | undefined;
  readonly signal?: AbortSignal;
}

/** An open connection. */
export interface BrokerSocket {
  /** The socket, which always has an 'error' listener. Its data must be read only through `readInto`. */
  readonly socket: Socket;
  /** Starts reading from the socket, and passes all received bytes to `sink`. */
  readonly readInto: (sink: BytesSink) => void;
}

/**
 * The members of kafka-node's client class that this file uses to create sockets. They are declared here because most
 * of them are missing from kafka-node's type definitions.
 */
interface SocketSource {
  /** If true, kafka-node assumes that it is shutting down, and does not look for other brokers when a socket closes. */
  closing: boolean;
  /** kafka-node calls this method when a connection opens, to send ApiVersions and to authenticate. */
  initializeBroker: () => void;
  /**
   * Creates a socket with `tls.connect(port, host, sslOptions)` or `net.createConnection(port, host)`. For a plaintext
   * socket, `port` may be an options object, because `net.createConnection` accepts one as its first argument.
   */
  createBroker(
    host: string,
    port: number | ReadingOptions,
    longPolling: boolean,
  ): { readonly socket: KafkaNodeSocket };
}

/** The socket option `onread`, which makes Node read directly into buffers that this library supplies. */
interface ConnectingOptions {
  readonly onread: OnReadOpts;
}

type ReadingOptions = TcpNetConnectOpts & ConnectingOptions;

/** A socket with the properties that kafka-node adds. */
type KafkaNodeSocket = Socket & {
  /** If true, kafka-node does not reconnect when the socket closes. */
  closing?: boolean;
};

type SocketSourceClass = new (options: {
  readonly kafkaHost: string;
  readonly autoConnect: false;
  /** The options for `tls.connect`. If they are undefined, the socket is plaintext. */
  readonly sslOptions?: ConnectionOptions & ConnectingOptions;
}) => SocketSource;

const MAX_PORT = 65_535;
/** The TCP keep-alive delay for sockets from a `socketFactory`. kafka-node uses the same value for its own sockets. */
const KEEP_ALIVE_MS = 60_000;

const noop = (): void => undefined;

/**
 * Loads kafka-node's client class. Loading is slow, so it happens on demand, and a program that never connects does not
 * pay for it. The first call blocks the event loop. Call this function before starting a connection timeout, so that
 * the loading time does not count towards that timeout.
 *
 * The function uses `require`, because `import()` fails in jest. The module name is a literal, so that bundlers find
 * it.
 */
export function loadSocketSource(): SocketSourceClass {
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  return require('kafka-node/lib/kafkaClient') as SocketSourceClass;
}

/** Opens a connection to one address of a broker, which `throughAnyAddress` has chosen. */
export async function openBrokerSocket(options: BrokerSocketOptions): Promise<BrokerSocket> {
  if (options.socketFactory) return openWithFactory(options.socketFactory, options);
  const Source = loadSocketSource();
  return openSocket(options, ({ onread }) => createSocket(Source, options, { onread }));
}

async function openWithFactory(factory: SocketFactory, options: BrokerSocketOptions): Promise<BrokerSocket> {
  const { host, timeoutMs, tls, signal } = options;
  let given: Socket;
  try {
    given = await new Deadline(timeoutMs, signal).run(
      (ending) => socketFrom(factory, options, ending),
      () => new Error(`socketFactory has not connected within ${timeoutMs} ms`),
    );
  } catch (error) {
    throw connectFailure(options, errorText(error), error);
  }
  try {
    return await openSocket(options, (bytes) => {
      given.setKeepAlive(true, KEEP_ALIVE_MS);
      const socket: Socket = tls ? connectWithTls({ ...tlsOptions(host, tls), socket: given }) : given;
      // Node supports `onread` only for sockets that it creates itself. Use 'data' events here, which cost an extra
      // copy.
      return socket.on('data', (chunk) => bytes.take(chunk, chunk.length));
    });
  } catch (error) {
    given.destroy();
    throw error;
  }
}

export function connectFailure(
  options: Server & Pick<BrokerSocketOptions, 'tls'>,
  why: string,
  cause: unknown,
): ConnectorError {
  const broker = brokerAddress(options);
  const advice = options.tls && tlsAdvice(cause);
  // Strip a trailing colon: Node's message about a host name mismatch may end with an empty list of names.
  const what = advice === undefined ? why : `${why.replace(/[: ]+$/, '')}: ${advice}`;
  const text = `cannot connect to broker ${broker}${atAddress(options)}: ${what}`;
  return new ConnectorError(advice === undefined ? 'BROKER_UNREACHABLE' : 'BROKER_ERROR', text, {
    broker,
    cause,
  });
}

/** Creates a socket that reads into `bytes`, and waits until it is open. */
function openSocket(
  options: BrokerSocketOptions,
  create: (bytes: EarlyBytes) => Socket,
): Promise<BrokerSocket> {
  const { timeoutMs, tls, signal } = options;
  /**
   * The advice to append to the error message if the broker closes the connection during the TLS handshake. A plaintext
   * listener does that, because it reads the first bytes of the handshake as the length of a huge request.
   */
  const hint = tls
    ? '; if this happens every time, the listener does not use TLS: check security.protocol'
    : '';
  const opened = tls ? 'secureConnect' : 'connect';
  return new Promise((resolve, reject) => {
    if (signal?.aborted) {
      reject(connectFailure(options, 'aborted', signal.reason));
      return;
    }
    const bytes = new EarlyBytes();
    let socket: Socket;
    try {
      socket = create(bytes);
    } catch (error) {
      reject(connectFailure(options, errorText(error), error));
      return;
    }
    socket.on('error', noop);
    tls?.contexts.watch(socket);
    socket.pause();
    const settle = (): void => {
      timer.clear();
      signal?.removeEventListener('abort', onAbort);
      socket.off(opened, onConnect).off('error', onError).off('close', onClose);
    };
    const fail = (why: string, cause?: unknown): void => {
      settle();
      socket.destroy();
      reject(connectFailure(options, why, cause));
    };
    const onConnect = (): void => {
      settle();
      socket.setNoDelay(true);
      resolve({
        socket,
        readInto: (sink) => {
          bytes.attach(sink);
          socket.resume();
        },
      });
    };
    const onError = (error: Error): void => fail(`${errorText(error)}${isHangUp(error) ? hint : ''}`, error);
    const onClose = (): void => fail(`the connection was closed immediately${hint}`);
    const onAbort = (): void => fail(abortText(signal?.reason, 'not open'), signal?.reason);
    const timer = new ResponseTimer(timeoutMs, () => fail(`not open within ${timeoutMs} ms${hint}`));
    signal?.addEventListener('abort', onAbort);
    socket.on(opened, onConnect).on('error', onError).on('close', onClose);
    if (options.socketFactory && !tls) onConnect();
  });
}

/**
 * Uses kafka-node to create a plaintext or TLS socket. It then detaches kafka-node from the socket, so that kafka-node
 * does not write, read or reconnect.
 *
 * kafka-node is used for nothing else, for three reasons. Its parser does not limit the size of a response, the parser
 * fails on malformed responses, and kafka-node's retries would continue in the background.
 */
function createSocket(
  Source: SocketSourceClass,
  { host, port, address = host, tls }: BrokerSocketOptions,
  connecting: ConnectingOptions,
): Socket {
  // Check the port here. Node also rejects an invalid port, but only after creating a handle that would then leak.
  if (!Number.isInteger(port) || port < 1 || port > MAX_PORT) throw new RangeError(`${port} is not a port`);
  const source = new Source({
    kafkaHost: `${host}:${port}`,
    autoConnect: false,
    // Connect to the IP address, but verify the certificate against the host name.
    ...(tls && { sslOptions: { ...tlsOptions(host, tls), host: address, ...connecting } }),
  });
  source.closing = true;
  source.initializeBroker = noop;
  const { socket } = source.createBroker(address, tls ? port : { host: address, port, ...connecting }, true);
  socket.closing = true;
  socket.removeAllListeners('data');
  return socket;
}
