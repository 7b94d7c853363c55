import type { Strategy } from '../../support/group/assignments';
import type { JvmRelease } from '../../support/jvm/JvmMember';
import { isFull } from '../../support/isFull';
import { doubleEscapes, equalSubscriptions, filters, silentPeers, staticTopics, type Scene } from './scenes';

/** One scene with one connector release on one broker release. */
export interface Cell {
  /** Part of the group's and the topics' names. */
  readonly scene: string;
  readonly connector: JvmRelease;
  readonly kafka: string;
  readonly strategy: Strategy;
  readonly isJvmSilent: boolean;
  readonly play: Scene;
}

const KAFKAS = ['0.8.1.1', '0.8.2.2', '0.9.0.1', '0.10.2.2', '0.11.0.3', '1.1.1', '2.8.2', '3.9.1'];
const CONNECTORS: readonly JvmRelease[] = ['0.8.2.2', '0.10.2.2', '1.1.1'];

/**
 * When a 0.9 broker receives Fetch v3, which it cannot parse, it drops all other requests that the same network thread
 * has just read. With more threads than connections, no two connections share one.
 */
export function brokerPropertiesOf(kafka: string): Record<string, string> {
  return kafka.startsWith('0.9.') ? { 'num.network.threads': '200' } : {};
}

/**
 * The cells of every test run: each connector, each strategy, fixed topics, filters, and JVM members that cannot read.
 */
const ALWAYS: readonly string[] = [
  '0.8.2.2 on 0.8.2.2: roundrobin',
  '0.8.2.2 on 0.8.2.2: static',
  '1.1.1 on 0.8.2.2: silent',
  '0.8.2.2 on 3.9.1: static',
  '0.8.2.2 on 3.9.1: filters',
  '0.10.2.2 on 3.9.1: roundrobin',
  '1.1.1 on 3.9.1: static',
  '1.1.1 on 3.9.1: roundrobin',
  '1.1.1 on 3.9.1: escapes',
];

/** All cells with INTEROP=full, otherwise those of `ALWAYS`, grouped by broker release. */
export function cellsByKafka(): [string, readonly Cell[]][] {
  return KAFKAS.map((kafka): [string, Cell[]] => {
    const cells = CONNECTORS.flatMap((connector) => cellsOf(connector, kafka));
    return [kafka, cells.filter((cell) => isFull() || ALWAYS.includes(nameOf(cell)))];
  }).filter(([, cells]) => cells.length > 0);
}

function nameOf({ connector, kafka, scene }: Cell): string {
  return `${connector} on ${kafka}: ${scene}`;
}

function cellsOf(connector: JvmRelease, kafka: string): Cell[] {
  const place = { connector, kafka };
  // Since 0.10 the connector always sends Fetch v3. Brokers before 0.10.1 close the connection or never respond.
  if (connector !== '0.8.2.2' && ['0.8.1.1', '0.8.2.2', '0.9.0.1'].includes(kafka)) {
    return [{ ...place, scene: 'silent', strategy: 'range', isJvmSilent: true, play: silentPeers }];
  }
  // Members of 1.1.1 misread their own regex if it contains backslashes.
  const filtered = filters(connector === '1.1.1' ? '[.]' : '\\.');
  const roundRobin = { textOrder: connector === '1.1.1' ? '1.0' : '0.8' } as const;
  const play = connector === '0.8.2.2' ? equalSubscriptions : staticTopics;
  const cells: Cell[] = [
    { ...place, scene: 'static', strategy: 'range', isJvmSilent: false, play: staticTopics },
    { ...place, scene: 'filters', strategy: 'range', isJvmSilent: false, play: filtered },
    { ...place, scene: 'roundrobin', strategy: roundRobin, isJvmSilent: false, play },
  ];
  if (connector !== '1.1.1') return cells;
  return [
    ...cells,
    { ...place, scene: 'escapes', strategy: 'range', isJvmSilent: false, play: doubleEscapes },
  ];
}
