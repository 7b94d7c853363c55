import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import type { Survey } from '../../lib/admin/survey';
import { metricsOf } from '../../lib/cli/monitor/metrics';
import { runCommand } from '../support/clients/runCommand';
import { report, survey } from '../support/madeUpSurvey';

/* The alert rules of docs/reference/monitor-page.md, on the metrics that the monitor writes. */

let folder: string;
let rules: string;

beforeAll(async () => {
  const page = await readFile(path.resolve(__dirname, '../../docs/reference/monitor-page.md'), 'utf8');
  folder = await mkdtemp(path.join(tmpdir(), 'promtool-'));
  rules = path.join(folder, 'rules.yml');
  await writeFile(rules, /```yaml\n(groups:.*?)```/s.exec(page)?.[1] ?? '');
});
afterAll(() => rm(folder, { recursive: true }));

it('accepts the rules', async () => {
  expect((await runCommand('promtool', ['check', 'rules', rules])).stdout).toContain(
    'SUCCESS: 6 rules found',
  );
});

it.each<[string[], Survey | null]>([
  [[], survey([report({ verdict: 'keeping-up' }), report({ group: 'old', verdict: 'stopped' })])],
  [['GroupStalled'], survey([report({ verdict: 'stalled' })])],
  [['GroupFallingBehind', 'GroupStaysBehind'], survey([report({ verdict: 'falling-behind' })])],
  [['GroupStaysBehind'], survey([report({ verdict: 'behind' })])],
  [['GroupWithoutVerdict'], survey([report({ verdict: 'unknown' })])],
  [['GroupLostMessages'], survey([report({ verdict: 'stopped', outOfRange: 2 })])],
  [['LagUnknown'], survey([], { errors: ['t/0 has no leader'] })],
  [['LagUnknown'], null],
])('fires %j (%#)', async (alerts, round) => {
  const series = Array.from(metricsOf(round).matchAll(/^([^#\s]+) (\S+)$/gm), ([, name, value]) => ({
    series: name,
    values: `${value}+0x70`,
  }));
  const firing = {
    expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
    eval_time: '65m',
    exp_samples: alerts.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
  };
  const tests = [{ interval: '1m', input_series: series, promql_expr_test: [firing] }];
  const file = path.join(folder, 'test.yml');
  await writeFile(file, JSON.stringify({ rule_files: [rules], tests }));
  expect((await runCommand('promtool', ['test', 'rules', file])).stdout).toContain('SUCCESS');
});
