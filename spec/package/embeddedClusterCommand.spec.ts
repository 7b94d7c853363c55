import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { scripts } from '../../package.json';
import { addressesIn, FREE_PORTS, LOCAL_BROKER, LOCAL_ZOOKEEPER, withAddresses } from './support/addresses';
import { ROOT } from './support/commands';
import { NodeProcess } from './support/NodeProcess';
import { unpackInto } from './support/tarball';

/** Runs the script without npm and its shell, so that signals reach it. */
function start(args: readonly string[]): NodeProcess {
  return new NodeProcess([...scripts['cluster:embedded'].split(' ').slice(1), ...args], ROOT);
}

const portOf = (address: string): number => Number(/:(\d+)/.exec(address)?.[1]);

describe('npm run cluster:embedded', () => {
  let project: string;

  beforeAll(async () => {
    project = await mkdtemp(path.join(tmpdir(), 'embedded-'));
    await unpackInto(project);
  });

  afterAll(() => rm(project, { recursive: true, force: true }));

  it.each(['ZooKeeper', 'coordinator'])(
    "keeps writing orders for the README's quick start in a %s group",
    async (kind) => {
      const readme = await readFile(path.join(ROOT, 'README.md'), 'utf8');
      const [program = '', settings = ''] = Array.from(
        readme.matchAll(/^```js\n(.*?)^```$/gms),
        ([, code]) => code,
      );
      const code = kind === 'ZooKeeper' ? program : program.replace(/^ *'zookeeper\.connect'.*\n/m, settings);
      expect(code).toContain(kind === 'ZooKeeper' ? LOCAL_ZOOKEEPER : LOCAL_BROKER);
      await using cluster = start(FREE_PORTS);
      await cluster.untilPrinted('Ctrl-C');
      await writeFile(path.join(project, 'consume.mjs'), withAddresses(code, addressesIn(cluster.output)));

      await using node = new NodeProcess(['consume.mjs'], project);
      // The fifth order is the second one in partition 0.
      await node.untilPrinted('1 {"id":"order-4"}');
      node.child.kill('SIGINT');

      expect(await node.exitCode()).toBe(0);
      expect(node.output).toContain('0 {"id":"order-0"}\n');
    },
  );

  it.each(['SIGINT', 'SIGTERM'] as const)(
    'stops quietly at %s while clients are connected',
    async (signal) => {
      await using cluster = start(FREE_PORTS);
      await cluster.untilPrinted('Ctrl-C stops the cluster.\n');
      const { output } = cluster;
      const { zookeeperConnect, bootstrapServers } = addressesIn(output);
      const clients = [zookeeperConnect, bootstrapServers].map((address) =>
        connect(portOf(address), '127.0.0.1')
          .on('error', () => undefined)
          .resume(),
      );
      await Promise.all(clients.map((client) => once(client, 'connect')));

      cluster.child.kill(signal);

      expect(await cluster.exitCode()).toBe(0);
      expect(cluster.output).toBe(output);
    },
  );

  it.each(['--zookeeper-port', '--broker-port'])(
    'names the cure if the port of %s is taken',
    async (option) => {
      const other = createServer().listen(0, '127.0.0.1');
      try {
        await once(other, 'listening');
        const { port } = other.address() as AddressInfo;
        await using cluster = start([...FREE_PORTS, option, String(port)]);
        expect(await cluster.exitCode()).toBe(1);
        expect(cluster.output).toContain(`Port ${port} is in use.`);
        expect(cluster.output).toContain(`npm run cluster:embedded -- ${FREE_PORTS.join(' ')}`);
      } finally {
        other.close();
      }
    },
  );

  it.each(['kafka', '65536'])('refuses the port %s', async (port) => {
    await using cluster = start([...FREE_PORTS, '--broker-port', port]);
    expect(await cluster.exitCode()).toBe(2);
    expect(cluster.output).toContain(`--broker-port must be a whole number from 0 to 65535, not "${port}"`);
  });

  it("has the README's ports as its defaults", async () => {
    await using cluster = start(['--help']);
    expect(await cluster.exitCode()).toBe(0);
    expect(cluster.output).toContain(`zookeeper.connect (default ${portOf(LOCAL_ZOOKEEPER)})`);
    expect(cluster.output).toContain(`bootstrap.servers (default ${portOf(LOCAL_BROKER)})`);
  });
});
