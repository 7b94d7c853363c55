import type { Settings } from '../clients/job';
import { cellFailuresOf } from '../failures';
import { cellSections, listText, othersText, roughRange, table } from '../markdown';
import type { CellResult, Report } from '../results';
import { ratioText, speedText } from '../throughput/markdown';
import { ratioIn, speed } from '../throughput/medians';
import { CHART_FILE } from './chart';
import { fastestIn, type PeerFigures } from './measurePeers';
import { LABELS, NODE_PEERS, OURS, type NodePeer } from './plan';

export function peersReport({ peers, sweeps, cells }: PeerFigures): Report {
  const rows = LABELS.map(([client, label]) => [
    label,
    ...cells.flatMap((cell) => [speedText(cell, client), client === OURS ? '' : ratioText(cell, client)]),
  ]);
  const details = [
    `![Messages per second of each client](${CHART_FILE})`,
    '',
    'Messages per second, and peak memory. A ratio says how many times as many messages `batches()` reads per second, and in parentheses per second of processor time.',
    '',
    ...table(
      ['client', ...cells.flatMap(({ name }) => [name, 'ratio'])],
      rows.filter((row) => row[1] !== ''),
    ),
    '',
    `The [method](#method) is that of \`throughput\`. Installed: ${peers.join(', ')}. ${othersText(cells)}`,
    '',
    '### Settings of the Node clients',
    '',
    'Each of these was tried once. "Tuned" is the fastest in each cell, which is in bold. Single runs vary, so one that comes close may be as good. To commit only at its interval, kafkajs also has `autoCommit=false` and calls `commitOffsetsIfNecessary`.',
    '',
    ...table(
      ['client', 'settings', ...sweeps.map(({ name }) => name)],
      NODE_PEERS.flatMap((peer) => sweepRows(peer, sweeps)),
    ),
  ];
  const leads = listText(NODE_PEERS.flatMap((peer) => leadText(peer, cells)));
  const summary = [
    `From an uncompressed backlog, \`batches()\` is ${leads}, each with the fastest settings that we found.`,
  ];
  const trials = sweeps.map((sweep) => ({ ...sweep, name: `${sweep.name} (trial of settings)` }));
  const failures = cellFailuresOf([...trials, ...cells]);
  return { summary, details, raw: cellSections(cells), checks: [], failures };
}

/**
 * Returns a phrase that says how much faster this package is than another Node client. The comparison uses that
 * client's tuned or default settings, whichever are faster.
 */
function leadText({ name, label }: NodePeer, cells: readonly CellResult[]): string[] {
  const clients = [name, `${name}-tuned`] as const;
  const leads = cells.map((cell) =>
    Math.min(...clients.map((one) => ratioIn(cell, OURS, one, speed) ?? NaN)),
  );
  return leads.every(Number.isFinite) ? [`${roughRange(leads)} times as fast as ${label}`] : [];
}

function sweepRows({ name, label, candidates }: NodePeer, sweeps: readonly CellResult[]): string[][] {
  const client = `${name}-tuned` as const;
  return candidates.map(settingsText).flatMap((candidate) => {
    const figures = sweeps.map((sweep) => {
      const clients = sweep.clients.filter(({ settings }) => settingsText(settings) === candidate);
      const text = speedText({ ...sweep, clients }, client);
      return settingsText(fastestIn(sweep, client)) === candidate ? `**${text}**` : text;
    });
    return figures.some(Boolean) ? [[label, candidate, ...figures]] : [];
  });
}

function settingsText(settings: Settings = {}): string {
  return Object.entries(settings)
    .map(([name, value]) => `\`${name}=${value}\``)
    .join(', ');
}
