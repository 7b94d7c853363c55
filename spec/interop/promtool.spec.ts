import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import type { Survey } from '../../lib/admin/survey';
import { metricsOf } from '../../lib/cli/monitor/metrics';
import { runCommand } from '../support/clients/runCommand';
import { report, survey } from '../support/madeUpSurvey';

/* The alert rules of the docs: those of monitor-page.md on the metrics that the monitor writes, and that of monitoring.md. */

let folder: string;
let rules: string;

/** Writes the rules of a page to a file, and returns its path. */
async function rulesOf(name: string): Promise<string> {
  const page = await readFile(path.resolve(__dirname, `../../docs/reference/${name}.md`), 'utf8');
  const file = path.join(folder, `${name}.yml`);
  await writeFile(file, /```yaml\n(groups:.*?)```/s.exec(page)?.[1] ?? '');
  return file;
}

/** Returns what promtool prints when it checks that exactly these alerts fire after an hour. */
async function testAlerts(ruleFile: string, series: object[], alerts: string[]): Promise<string> {
  const firing = {
    expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
    eval_time: '65m',
    exp_samples: alerts.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
  };
  const tests = [{ interval: '1m', input_series: series, promql_expr_test: [firing] }];
  const file = path.join(folder, 'test.yml');
  await writeFile(file, JSON.stringify({ rule_files: [ruleFile], tests }));
  return (await runCommand('promtool', ['test', 'rules', file])).stdout;
}

beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'promtool-'));
  rules = await rulesOf('monitor-page');
});
afterAll(() => rm(folder, { recursive: true }));

it('accepts the rules', async () => {
  expect((await runCommand('promtool', ['check', 'rules', rules])).stdout).toContain(
    'SUCCESS: 7 rules found',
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
  expect(await testAlerts(rules, series, alerts)).toContain('SUCCESS');
});

it.each([
  [['GroupWithoutMembers'], 5, 1],
  [[], 0, 1],
  [[], 5, 0],
])(
  'fires %j for a stopped group with a lag of %i that had %i members before the monitor restarted',
  async (alerts, lag, members) => {
    const metrics = metricsOf(survey([report({ verdict: 'stopped', lag })]));
    const series = Array.from(metrics.matchAll(/^([^#\s]+) (\S+)$/gm), ([, name = '', value]) => ({
      series: name,
      values: `${name.startsWith('kafka_consumergroup_members') ? members : 0}+0x9 _x10 ${value}+0x50`,
    }));
    expect(await testAlerts(rules, series, alerts)).toContain('SUCCESS');
  },
);

it.each([
  [[], 1],
  [['MessagesAreFailing'], 10],
])('fires %j if %i of 100 messages go to onFailure', async (alerts, failed) => {
  const series = [
    { series: 'kafka_consumer_records_consumed_total{group="g"}', values: '0+100x70' },
    { series: 'kafka_consumer_records_failed_total{group="g"}', values: `0+${failed}x70` },
  ];
  expect(await testAlerts(await rulesOf('monitoring'), series, alerts)).toContain('SUCCESS');
});
