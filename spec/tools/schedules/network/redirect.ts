import net, { type Socket, type TcpNetConnectOpts } from 'node:net';

/** The port of a proxy, by the port of its server. */
export type Routes = Readonly<Record<number, number>>;

/**
 * Patches `node:net` to send connections through proxies. Settings cannot do this, because all members learn the same
 * addresses from the brokers.
 */
export function redirect(routes: () => Routes): void {
  const { connect } = net;
  const redirected = (to: TcpNetConnectOpts | number, host: string): Socket => {
    const options = typeof to === 'number' ? { port: to, host } : to;
    return connect({ ...options, port: routes()[options.port] ?? options.port });
  };
  Object.assign(net, { connect: redirected, createConnection: redirected });
}
