import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';

import { ExampleProcess } from '../../../examples/demo/ExampleProcess';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { RunningMonitor } from '../../support/RunningMonitor';
import { WAIT_LIMIT_MS, waitFor, withDeadline } from '../../support/waitFor';
import { containing, zkconsumer } from '../../support/zkconsumer';

const LIB = path.resolve(__dirname, '../../../lib');
const PATHS = ['/', '/page.js', '/events', '/api/groups', '/api/groups/billing', '/metrics', '/nothing'];

let cluster: EmbeddedCluster;
let monitor: RunningMonitor;
let address: string;

beforeAll(async () => {
  cluster = await startCluster({ kafka: '3.9', brokers: 1 });
  address = `-b ${cluster.bootstrapServers}`;
  monitor = await RunningMonitor.start(`${address} --interval 600 --allow-host Lag.example,proxy.example`);
});
afterAll(async () => {
  await monitor.command.stop();
  await cluster.stop();
});

async function statusesOf(
  server: RunningMonitor,
  options: Parameters<RunningMonitor['request']>[1],
): Promise<unknown[]> {
  return Promise.all(PATHS.map(async (one) => (await server.request(one, options)).status));
}

it('prints only its address, and serves the page with a strict policy', async () => {
  expect(monitor.command).toMatchObject({
    stdout: expect.stringMatching(/^http:\/\/127\.0\.0\.1:\d+\n$/) as string,
    stderr: '',
  });
  const { status, headers } = await monitor.request('/?group=billing');
  expect({ status, ...headers }).toMatchObject({
    status: 200,
    'content-type': 'text/html; charset=utf-8',
    'content-security-policy': containing("default-src 'none'; script-src 'self';"),
    'x-content-type-options': 'nosniff',
  });
  expect(headers['content-security-policy']).not.toMatch(/unsafe|\*|https?:/);
});

it('answers HEAD like GET, and refuses all other methods', async () => {
  expect(await statusesOf(monitor, { method: 'HEAD' })).toEqual([200, 200, 200, 200, 404, 200, 404]);
  for (const method of ['POST', 'PUT', 'DELETE', 'OPTIONS'])
    expect(await statusesOf(monitor, { method })).toEqual(PATHS.map(() => 405));
});

it.each([
  ['/api/groups/100%', 400, 'write % as %25'],
  ['/api/groups/billing', 404, 'group \\"billing\\" was not found'],
  ['/../package.json', 404, 'Try /'],
  ['//', 404, 'Try /'],
])('explains what is wrong with %s', async (target, status, text) => {
  expect(await monitor.request(target)).toMatchObject({ status, body: containing(text) });
});

it('checks the header Host of every request', async () => {
  expect(await statusesOf(monitor, { headers: { host: 'other.example' } })).toEqual(PATHS.map(() => 403));
  for (const host of ['localhost:8000', 'lag.example', 'proxy.example:443'])
    expect((await monitor.request('/', { headers: { host } })).status).toBe(200);
});

it('takes an absolute target, and checks its host instead', async () => {
  const targets = [`${monitor.url}/metrics`, monitor.url, 'http://other.example/metrics'];
  const replies = await Promise.all(targets.map((target) => monitor.request(target)));
  expect(replies.map(({ status }) => status)).toEqual([200, 200, 403]);
});

it.each([
  ['gzip', 'gzip'],
  ['br, GZIP;q=0.5', 'gzip'],
  ['gzip;q=0', null],
  ['identity', null],
])('answers Accept-Encoding: %s with %s', async (accepted, encoding) => {
  const response = await fetch(`${monitor.url}/metrics`, { headers: { 'accept-encoding': accepted } });
  expect(response.headers.get('content-encoding')).toBe(encoding);
  expect(await response.text()).toBe((await monitor.request('/metrics')).body);
});

it('on all addresses, asks for the password on every path but /healthz, and never prints it', async () => {
  const password = randomUUID();
  const folder = await mkdtemp(path.join(tmpdir(), 'monitor-'));
  try {
    await writeFile(path.join(folder, 'password'), `${password}\n`);
    await using locked = await RunningMonitor.start(
      `${address} --host 0.0.0.0 --password-file ${path.join(folder, 'password')}`,
    );
    expect(await statusesOf(locked, {})).toEqual(PATHS.map(() => 401));
    expect(await statusesOf(locked, { auth: 'me:wrong' })).toEqual(PATHS.map(() => 401));
    expect((await locked.request('/')).headers['www-authenticate']).toContain('Basic realm=');
    expect(await statusesOf(locked, { auth: `me:${password}`, method: 'HEAD' })).toEqual([
      200, 200, 200, 200, 404, 200, 404,
    ]);
    expect(await locked.request('/healthz')).toMatchObject({ status: 200, body: 'ok\n' });
    expect(locked.url).toMatch(/^http:\/\/127\.0\.0\.1:\d+$/);
    expect(locked.command.stderr).toMatch(
      /^Warning: the password and the figures are not encrypted;[^\d\n]*\n$/,
    );
  } finally {
    await rm(folder, { recursive: true });
  }
});

it('refuses more than 200 pages, until one is closed', async () => {
  const pages = await Promise.all(Array.from({ length: 200 }, () => monitor.events()));
  try {
    expect(await monitor.request('/events')).toMatchObject({
      status: 503,
      body: 'Too many pages are open.\n',
    });
    expect((await monitor.request('/metrics')).status).toBe(200);
  } finally {
    for (const page of pages) page[Symbol.dispose]();
  }
  await waitFor(async () => (await monitor.request('/events', { method: 'HEAD' })).status === 200, {
    description: 'room for a page',
  });
});

it('says that the port is in use', async () => {
  const { port } = new URL(monitor.url);
  expect(await zkconsumer(`monitor ${address} --port ${port}`)).toEqual({
    code: 1,
    stdout: '',
    stderr: containing(`cannot listen on 127.0.0.1:${port}: another program uses that port`),
  });
});

it.each(['SIGINT', 'SIGTERM'] as const)(
  'takes the password from the environment, and exits on %s with a page open',
  async (signal) => {
    const run = new ExampleProcess('../lib/cli/main.ts', `monitor ${address} --port 0 --json`.split(' '), {
      ZKCONSUMER_PASSWORD: 'sesame',
    });
    try {
      const line = await waitFor(() => run.stdout[0], { description: 'the address' });
      const events = `${(JSON.parse(line) as { url: string }).url}/events`;
      expect((await fetch(events, { method: 'HEAD' })).status).toBe(401);
      expect((await fetch(events, { headers: { authorization: `Basic ${btoa(':sesame')}` } })).status).toBe(
        200,
      );
      expect(await withDeadline(run.end(signal), WAIT_LIMIT_MS, 'the exit')).toBe(0);
      expect(run.stderr).toEqual([]);
    } finally {
      await run.end('SIGKILL');
    }
  },
);

it('is not loaded by a program that only consumes, and neither is GroupAdmin', async () => {
  const program = `require(${JSON.stringify(LIB)}); Object.keys(require.cache).join('\\n')`;
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--require',
    require.resolve('tsx/cjs'),
    '-p',
    program,
  ]);
  const files = stdout.split('\n').map((file) => path.relative(LIB, file));
  expect(files).toContain('ZookeeperConsumerConnector.ts');
  expect(files.filter((file) => /^(cli|admin)\b|uplot/i.test(file))).toEqual([]);
});
