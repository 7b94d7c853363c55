import { lookup } from 'node:dns/promises';
import { isIPv6 } from 'node:net';
import { hostname } from 'node:os';

import type { GroupFilter } from '../../admin/types';
import { errorCode, errorText } from '../../common/errorText';
import { excerpt } from '../../common/excerpt';
import { EXIT, type Command, type Invocation } from '../Command';
import { loadAssets } from '../monitor/assets';
import { MonitorState } from '../monitor/MonitorState';
import { ErrorNotes } from '../monitor/ErrorNotes';
import { AccessCheck, isLoopback } from '../monitor/AccessCheck';
import { MonitorServer } from '../monitor/MonitorServer';
import { loadPassword, PASSWORD_VARIABLE } from '../monitor/password';
import { usageError } from '../options';
import { commitIntervals, hostName, intervalMs, portNumber } from '../optionValues';
import { filterOf } from './lag';

const DEFAULT_HOST = '127.0.0.1';
/** The same default port as kafka_exporter. */
const DEFAULT_PORT = '9308';
const DEFAULT_INTERVAL = '5';
/**
 * The largest allowed `--interval`. The monitor's charts cover only an hour, so a longer interval is of little use. A
 * user who gives a larger number probably meant milliseconds.
 */
const MAX_INTERVAL_SECONDS = 900;

/** Maps each wildcard listen address to a loopback address that a browser can open. */
const WILDCARDS = new Map([
  ['0.0.0.0', '127.0.0.1'],
  ['::', '::1'],
]);

const LISTEN_PROBLEMS = new Map<unknown, string>([
  ['EADDRINUSE', 'another program uses that port; choose one with --port, or a free one with --port 0'],
  ['EACCES', 'permission denied; ports below 1024 need privileges, so choose another one with --port'],
  ['EADDRNOTAVAIL', '--host must be an address of this machine, or 0.0.0.0 for all of them'],
]);

export const monitor: Command = {
  summary: 'serve a live page of all groups, their JSON, and metrics for Prometheus',
  options: [
    'group',
    'topic',
    'port',
    'host',
    'password-file',
    'allow-host',
    'interval',
    'commit-interval',
    'offsets-storage',
    'timeout',
  ],
  examples: [
    '--zookeeper zk1:2181/kafka',
    '--bootstrap-server kafka1:9092 --commit-interval orders-export=1h',
    '--bootstrap-server kafka1:9092 --host 0.0.0.0 --password-file password.txt --allow-host lag.example.com',
  ],
  async run(invocation) {
    const { values, settings, admin, terminal } = invocation;
    const filter = filterOf(values);
    const port = portNumber(values.port ?? DEFAULT_PORT);
    const pauseMs = intervalMs(values.interval ?? DEFAULT_INTERVAL, MAX_INTERVAL_SECONDS);
    const intervals = commitIntervals(values['commit-interval'] ?? []);
    const host = hostName('host', values.host ?? DEFAULT_HOST);
    const address = await addressOf(host);
    const accessCheck = await accessCheckOf(host, address, invocation);
    const rounds = admin({ onProgress: () => undefined }).watchCluster(pauseMs, filter, intervals);
    const state = new MonitorState({ cluster: clusterOf(settings, filter), intervalMs: pauseMs });
    const server = new MonitorServer({
      state,
      accessCheck,
      assets: await loadAssets(),
      logger: terminal.logger,
    });
    try {
      const url = `http://${withPort(WILDCARDS.get(address) ?? host, await listen(server, address, port))}`;
      await (values.json ? terminal.printJson({ url }) : terminal.print([url]));
      const notes = new ErrorNotes(terminal);
      for await (const result of rounds) {
        server.publish(result);
        notes.update(result);
      }
      return EXIT.ok;
    } finally {
      await server.close();
    }
  },
};

async function addressOf(host: string): Promise<string> {
  try {
    return (await lookup(host)).address;
  } catch (error) {
    throw usageError(`--host: ${excerpt(host)} cannot be resolved: ${errorText(error)}`);
  }
}

async function accessCheckOf(
  host: string,
  address: string,
  { values, terminal, signal }: Invocation,
): Promise<AccessCheck> {
  const names = [
    host,
    ...(values['allow-host'] ?? [])
      .flatMap((list) => list.split(','))
      .map((name) => hostName('allow-host', name)),
  ];
  const password = await loadPassword(values['password-file'], signal);
  if (isLoopback(address)) return new AccessCheck(address, names, password);
  if (password === null) {
    throw usageError(
      `--host ${host} makes the monitor reachable from other machines, so it needs a ` +
        `password: give --password-file FILE, or set ${PASSWORD_VARIABLE}`,
    );
  }
  terminal.logger.warn(
    'the password and the figures are not encrypted; outside a trusted network, use a proxy with TLS',
  );
  return new AccessCheck(address, [...names, hostname().toLowerCase()], password);
}

function clusterOf(settings: Invocation['settings'], { group, topic }: GroupFilter): string {
  const servers = [settings['zookeeper.connect'], settings['bootstrap.servers']]
    .filter((one) => typeof one === 'string')
    .join(' and ');
  return [servers, group && `only group ${group}`, topic && `only topic ${topic}`].filter(Boolean).join(', ');
}

async function listen(server: MonitorServer, address: string, port: number): Promise<number> {
  try {
    return await server.listen(address, port);
  } catch (cause) {
    const problem = LISTEN_PROBLEMS.get(errorCode(cause)) ?? errorText(cause);
    throw new Error(`cannot listen on ${withPort(address, port)}: ${problem}`, { cause });
  }
}

function withPort(host: string, port: number): string {
  return `${isIPv6(host) ? `[${host}]` : host}:${port}`;
}
