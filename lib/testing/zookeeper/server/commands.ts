import { tmpdir } from 'node:os';
import { performance } from 'node:perf_hooks';

import { FULL_VERSIONS } from '../protocol/ZookeeperRelease';
import type { Session } from '../sessions/Session';
import { sessionIdText } from '../sessions/SessionIds';
import type { DataTree } from '../tree/DataTree';
import type { ClientConversation } from './ClientConversation';
import type { EnsembleServer } from './EnsembleServer';

const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n';

/** The four-letter commands that work only while the ensemble has a leader. */
const COMMANDS: ReadonlyMap<string, (server: EnsembleServer) => string> = new Map([
  ['srvr', (server: EnsembleServer) => `${versionLine(server)}${statistics(server)}`],
  ['stat', (server: EnsembleServer) => `${versionLine(server)}${clients(server)}${statistics(server)}`],
  ['cons', (server: EnsembleServer) => `${connections(server, consDetails)}\n`],
  ['dump', dumpText],
  ['conf', configurationText],
  ['mntr', monitorText],
  ['wchs', watchSummary],
  ['wchc', watchesBySession],
  ['wchp', watchesByPath],
  ['srst', resetServer],
  ['crst', resetConnections],
]);

/** Returns the response to a four-letter command, or null if the command is unknown. */
export function respondToCommand(word: string, server: EnsembleServer): string | null {
  const response = textOf(word, server);
  if (response === null) return null;
  server.traffic.received += 1;
  server.traffic.sent += 1;
  return response;
}

function textOf(word: string, server: EnsembleServer): string | null {
  if (word === 'ruok') return 'imok';
  if (word === 'isro') return server.isServing ? 'rw' : 'null';
  if (word === 'envi') return environmentText(server);
  const command = COMMANDS.get(word);
  if (command === undefined) return null;
  return server.isServing ? command(server) : NOT_SERVING;
}

function resetServer({ traffic }: EnsembleServer): string {
  traffic.reset();
  return 'Server stats reset.\n';
}

function resetConnections({ conversations }: EnsembleServer): string {
  for (const { traffic } of conversations) traffic.reset();
  return 'Connection stats reset.\n';
}

function versionLine({ database }: EnsembleServer): string {
  return `Zookeeper version: ${FULL_VERSIONS[database.release]}\n`;
}

function statistics({ traffic, database, conversations, mode }: EnsembleServer): string {
  const isNewer = database.release === '3.8';
  const lines = [
    `Latency min/avg/max: ${traffic.minMs}/${traffic.averageText(database.release)}/${traffic.maxMs}`,
    `Received: ${traffic.received}`,
    `Sent: ${traffic.sent}`,
    `Connections: ${conversations.size}`,
    'Outstanding: 0',
    `Zxid: 0x${database.lastZxid.toString(16)}`,
    `Mode: ${mode}`,
    `Node count: ${database.tree.countedNodes}`,
    ...(mode === 'leader' && isNewer ? ['Proposal sizes last/min/max: -1/-1/-1'] : []),
  ];
  return `${lines.join('\n')}\n`;
}

function clients(server: EnsembleServer): string {
  return `Clients:\n${connections(server, () => '')}\n`;
}

function connections(server: EnsembleServer, details: (conversation: ClientConversation) => string): string {
  return [...server.conversations]
    .map((conversation) => {
      const { session, connection, traffic } = conversation;
      // A connection without a session is usually the one that sent this four-letter command. Report it as a real
      // server does: with one packet received, and with the interest flag 0 (the server has stopped reading).
      const [interest, received] = session === null ? [0, 1] : [1, traffic.received];
      const counts = `queued=0,recved=${received},sent=${traffic.sent}`;
      return ` /127.0.0.1:${connection.remotePort}[${interest}](${counts}${details(conversation)})\n`;
    })
    .join('');
}

function consDetails({ session, lastOperation, establishedMs, traffic }: ClientConversation): string {
  if (session === null) return '';
  const facts = [
    `sid=${sessionIdText(session.id)}`,
    `lop=${lastOperation?.label ?? 'NA'}`,
    `est=${establishedMs}`,
    `to=${session.timeoutMs}`,
    ...(lastOperation === null || lastOperation.xid < 0 ? [] : [`lcxid=0x${lastOperation.xid.toString(16)}`]),
    `lzxid=0x${(lastOperation?.zxid ?? 0n).toString(16)}`,
    `lresp=${lastOperation?.atMs ?? 0}`,
    `llat=${lastOperation?.latencyMs ?? 0}`,
    `minlat=${traffic.minMs}`,
    `avglat=${Math.floor(traffic.averageMs)}`,
    `maxlat=${traffic.maxMs}`,
  ];
  return `,${facts.join(',')}`;
}

/** Returns the output of the `conf` command, which lists the server's configuration. */
function configurationText(server: EnsembleServer): string {
  const { database, address, limits, mode, number } = server;
  const isNewer = database.release === '3.8';
  const lines = [
    `clientPort=${address.port}`,
    ...(isNewer ? ['secureClientPort=-1'] : []),
    'dataDir=',
    ...(isNewer ? ['dataDirSize=0'] : []),
    'dataLogDir=',
    ...(isNewer ? ['dataLogSize=0'] : []),
    `tickTime=${limits.tickTimeMs}`,
    'maxClientCnxns=0',
    `minSessionTimeout=${limits.minSessionTimeoutMs}`,
    `maxSessionTimeout=${limits.maxSessionTimeoutMs}`,
    ...(isNewer ? ['clientPortListenBacklog=-1'] : []),
    `serverId=${mode === 'standalone' ? 0 : number}`,
  ];
  return `${lines.join('\n')}\n`;
}

/** Returns the output of the `envi` command, without the lines that describe the JVM. */
function environmentText({ database }: EnsembleServer): string {
  const lines = [
    'Environment:',
    `zookeeper.version=${FULL_VERSIONS[database.release]}`,
    'host.name=localhost',
    `java.io.tmpdir=${tmpdir()}`,
    `os.name=${process.platform}`,
    `os.arch=${process.arch}`,
    `user.dir=${process.cwd()}`,
  ];
  return `${lines.join('\n')}\n`;
}

/** Returns the output of the `dump` command, which lists the sessions by expiry time, and their ephemeral znodes. */
function dumpText({ database, conversations }: EnsembleServer): string {
  const isNewer = database.release === '3.8';
  const sets = sessionSets(database.sessions.all);
  const sessions = sets.reduce((count, [, ids]) => count + ids.length, 0);
  const connections = [...conversations].map(
    ({ connection, session }) =>
      `ip: /127.0.0.1:${connection.remotePort} sessionId: ${session?.idText ?? '0x0'}`,
  );
  const lines = [
    'SessionTracker dump:',
    `Session Sets (${sets.length})${isNewer ? `/(${sessions})` : ''}:`,
    ...sets.flatMap(([deadlineMs, ids]) => [
      `${ids.length} expire at ${dateText(deadlineMs)}:`,
      ...ids.map((id) => `\t${id}`),
    ]),
    'ephemeral nodes dump:',
    ...ephemeralLines(database.tree),
    ...(isNewer
      ? [
          'Connections dump:',
          `Connections Sets (1)/(${connections.length}):`,
          ...connections.map((one) => `\t${one}`),
        ]
      : []),
  ];
  return `${lines.join('\n')}\n`;
}

function sessionSets(
  sessions: readonly Session[],
): readonly (readonly [deadlineMs: number, ids: readonly string[]])[] {
  const sets = new Map<number, string[]>();
  for (const { deadlineMs, idText } of sessions) {
    // Skip the brokers' in-process sessions, which never expire.
    if (deadlineMs === Infinity) continue;
    sets.set(deadlineMs, [...(sets.get(deadlineMs) ?? []), idText]);
  }
  return [...sets].sort(([one], [other]) => one - other);
}

function ephemeralLines(tree: DataTree): readonly string[] {
  return [
    `Sessions with Ephemerals (${tree.ephemerals.size}):`,
    ...[...tree.ephemerals].flatMap(([owner, paths]) => [
      `${sessionIdText(owner)}:`,
      ...paths.values().map((path) => `\t${path}`),
    ]),
  ];
}

/** Formats a `performance.now()` time as Java's Date.toString does, such as "Mon Nov 30 11:56:14 UTC 2026". */
function dateText(deadlineMs: number): string {
  const date = new Date(Date.now() + deadlineMs - performance.now());
  const [day = '', number = '', month = '', year = '', time = ''] = date.toUTCString().split(/,? /);
  return `${day} ${month} ${number} ${time} UTC ${year}`;
}

/** Returns the output of the `mntr` command, without the hundreds of additional metrics of ZooKeeper 3.8. */
function monitorText(server: EnsembleServer): string {
  const { database, traffic, watches, conversations, mode } = server;
  const { tree, release } = database;
  const lines: [name: string, value: string | number][] = [
    ['version', FULL_VERSIONS[release]],
    ['avg_latency', traffic.averageText(release)],
    ['max_latency', traffic.maxMs],
    ['min_latency', traffic.minMs],
    ['packets_received', traffic.received],
    ['packets_sent', traffic.sent],
    ['num_alive_connections', conversations.size],
    ['outstanding_requests', 0],
    ['server_state', mode],
    ['znode_count', tree.countedNodes],
    ['watch_count', watches.data.watchCount + watches.children.watchCount],
    ['ephemerals_count', tree.ephemeralCount],
    ['approximate_data_size', tree.approximateBytes],
  ];
  if (release === '3.8') lines.push(['global_sessions', database.sessions.all.length]);
  if (mode === 'leader') {
    const followers = server.followers;
    lines.push(['followers', followers], ['synced_followers', followers], ['pending_syncs', 0]);
  }
  return lines.map(([name, value]) => `zk_${name}\t${value}\n`).join('');
}

/**
 * Returns the output of the `wchs` command, a summary of the watches. Like `wchp` and `wchc`, it covers only data
 * watches.
 */
function watchSummary({ watches: { data } }: EnsembleServer): string {
  return `${data.watcherCount} connections watching ${data.pathCount} paths\nTotal watches:${data.watchCount}\n`;
}

/** Returns the output of the `wchp` command, which lists the data watches by path. */
function watchesByPath({ watches }: EnsembleServer): string {
  const lines = [...watches.data.watchersByPath].flatMap(([path, watchers]) => [
    path,
    ...[...watchers].map(({ sessionIdText }) => `\t${sessionIdText}`),
  ]);
  return `${lines.map((line) => `${line}\n`).join('')}\n`;
}

/** Returns the output of the `wchc` command, which lists the data watches by session. */
function watchesBySession({ watches }: EnsembleServer): string {
  const lines = [...watches.data.pathsByWatcher].flatMap(([{ sessionIdText }, paths]) => [
    sessionIdText,
    ...[...paths].map((path) => `\t${path}`),
  ]);
  return `${lines.map((line) => `${line}\n`).join('')}\n`;
}
