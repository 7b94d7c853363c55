import net, { type Socket, type TcpNetConnectOpts } from 'node:net';

/** Maps each server's port to the port of the proxy in front of that server. */
export type Routes = Readonly<Record<number, number>>;

/**
 * Patches `node:net` to route a member's connections through that member's own proxies. Settings cannot do this,
 * because the brokers advertise the same addresses to all members.
 */
export function redirect(routes: () => Routes): void {
  const { connect } = net;
  const redirected = (to: TcpNetConnectOpts | number, host: string): Socket => {
    const options = typeof to === 'number' ? { port: to, host } : to;
    return connect({ ...options, port: routes()[options.port] ?? options.port });
  };
  Object.assign(net, { connect: redirected, createConnection: redirected });
}
