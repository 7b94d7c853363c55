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
  /** Without it, the connection is plaintext. */
  readonly tls?: TlsSettings | undefined;
  readonly socketFactory?: SocketFactory | undefined;
  readonly signal?: AbortSignal;
}

/** An open connection. */
export interface BrokerSocket {
  /** Always has an 'error' listener. Read it only with `readInto`. */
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
interface ConnectingOptions {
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
/** As kafka-node sets it for its sockets. */
const KEEP_ALIVE_MS = 60_000;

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
      // Node takes `onread` only for a socket that it creates, so these bytes are copied once more.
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
  // Node's message about a certificate for another host may end with an empty list.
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
  /** A plaintext listener reads the first bytes of TLS as the length of a huge request, and closes the connection. */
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
          bytes.goTo(sink);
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
 * kafka-node creates the plaintext or TLS socket. After that, it no longer touches it: it neither writes to it, reads from it
 * nor reconnects. Its parser does not limit the length of a response and fails on malformed ones, and its retries would
 * continue unnoticed.
 */
function createSocket(
  Source: SocketSourceClass,
  { host, port, address = host, tls }: BrokerSocketOptions,
  connecting: ConnectingOptions,
): Socket {
  // Node rejects such a port too, but only after creating a handle that nothing could close.
  if (!Number.isInteger(port) || port < 1 || port > MAX_PORT) throw new RangeError(`${port} is not a port`);
  const source = new Source({
    kafkaHost: `${host}:${port}`,
    autoConnect: false,
    // The certificate must match the name, not the address.
    ...(tls && { sslOptions: { ...tlsOptions(host, tls), host: address, ...connecting } }),
  });
  source.closing = true;
  source.initializeBroker = noop;
  const { socket } = source.createBroker(address, tls ? port : { host: address, port, ...connecting }, true);
  socket.closing = true;
  socket.removeAllListeners('data');
  return socket;
}
