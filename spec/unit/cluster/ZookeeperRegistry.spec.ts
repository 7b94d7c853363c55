import { ClusterView } from '../../../lib/cluster/ClusterView';
import { ConnectorError } from '../../../lib/common/errors';
import { silentLogger } from '../../../lib/common/logger';
import type { BrokerEndpoint } from '../../../lib/kafka/connection/brokerVersions';
import type { SecurityProtocol } from '../../../lib/security/connectionSecurity';
import { clusterOf, existingTopic } from '../fetch/support/parts';
import { ScriptedBroker } from '../fetch/support/ScriptedBroker';
import { FakeSession } from '../zookeeper/support/FakeSession';

const NONE_REGISTERED = { code: 'BROKER_UNREACHABLE', context: { path: '/brokers/ids' } };

interface Given {
  readonly protocol?: SecurityProtocol;
  readonly bootstrap?: readonly ScriptedBroker[];
  /** By broker id. */
  readonly registrations?: Readonly<Record<number, string>>;
  readonly connect?: ClusterView['connect'];
  readonly signal?: AbortSignal;
}

function viewOf(given: Given = {}): { view: ClusterView; zookeeper: FakeSession; warnings: string[] } {
  const { protocol = 'PLAINTEXT', bootstrap = [], registrations = {}, signal } = given;
  const zookeeper = new FakeSession();
  for (const [id, data] of Object.entries(registrations)) zookeeper.put(`/brokers/ids/${id}`, data, '0x2');
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (message: string) => warnings.push(message) };
  const view = new ClusterView(
    { logger, signal: signal ?? new AbortController().signal },
    {
      session: zookeeper.session,
      protocol,
      bootstrap: bootstrap.map(({ endpoint: { host, port } }) => ({ host, port, registrationVersion: 5 })),
      connect: given.connect ?? clusterOf(bootstrap).connect,
    },
  );
  return { view, zookeeper, warnings };
}

function registration(endpoint: string): string {
  return JSON.stringify({ version: 4, host: null, port: -1, endpoints: [endpoint] });
}

/** Fails for each port with the error that belongs to it. */
function refusing(errors: Readonly<Record<number, ConnectorError>>): ClusterView['connect'] {
  return ({ port }: BrokerEndpoint) => Promise.reject(errors[port] ?? new Error(`no error for ${port}`));
}

const refused = new ConnectorError('BROKER_ERROR', 'wrong password');
const away = new ConnectorError('BROKER_UNREACHABLE', 'connection refused');

describe('the brokers', () => {
  it('are those with a listener for the security protocol, and others are logged and left out', async () => {
    const registrations = { 1: registration('SSL://a:1'), 2: registration('PLAINTEXT://b:2'), 3: 'no JSON' };
    const { view, warnings } = viewOf({ protocol: 'SSL', registrations });
    for (let look = 0; look < 3; look += 1) {
      expect(await view.brokers()).toEqual([{ id: 1, host: 'a', port: 1, registrationVersion: 4 }]);
    }
    // Once each, however often they are read.
    expect(warnings.sort()).toEqual([
      expect.stringMatching(/\/brokers\/ids\/2 has no SSL listener.* ignored until/),
      expect.stringMatching(/\/brokers\/ids\/3 is not JSON.* ignored until/),
    ]);
  });

  it('cause an error if none of the registered ones is usable, or none is registered', async () => {
    const registrations = { 1: registration('SSL://a:1') };
    await expect(viewOf({ registrations }).view.brokers()).rejects.toMatchObject({
      code: 'BROKER_ERROR',
      message: expect.stringMatching(
        /no PLAINTEXT listener, which security.protocol requires; it has SSL/,
      ) as string,
    });
    const none = viewOf().view.brokers();
    await expect(none).rejects.toMatchObject(NONE_REGISTERED);
    await expect(none).rejects.toThrow(/chroot.*KRaft; then set bootstrap\.servers/);
  });

  it('are only those of bootstrap.servers while none is registered, and then all of them', async () => {
    await using broker = await ScriptedBroker.start();
    const { view, zookeeper } = viewOf({ bootstrap: [broker] });
    expect(await view.brokers()).toMatchObject([{ port: broker.endpoint.port }]);
    zookeeper.put('/brokers/ids/1', registration('PLAINTEXT://a:1'), '0x2');
    expect(await view.brokers()).toMatchObject([
      { port: broker.endpoint.port, registrationVersion: 4 },
      { host: 'a', port: 1 },
    ]);
  });
});

describe('a broker with several listeners', () => {
  it('is reached at the one that works, which is then tried first', async () => {
    await using broker = await ScriptedBroker.start();
    const { port } = broker.endpoint;
    const endpoints = ['INTERNAL://10.0.0.1:1', `EXTERNAL://127.0.0.1:${port}`];
    const registered = { version: 4, endpoints, listener_security_protocol_map: { INTERNAL: 'PLAINTEXT', EXTERNAL: 'PLAINTEXT' } }; // prettier-ignore
    const tried: number[] = [];
    const { view } = viewOf({
      registrations: { 1: JSON.stringify(registered) },
      connect: (endpoint, signal) => {
        tried.push(endpoint.port);
        return endpoint.port === 1 ? Promise.reject(away) : clusterOf([broker]).connect(endpoint, signal);
      },
    });
    const [known] = await view.brokers();
    for (let time = 0; time < 2; time += 1) {
      const connection = await view.connect(known ?? broker.endpoint, new AbortController().signal);
      connection.close();
    }
    expect(tried).toEqual([1, port, port]);
  });
});

describe('partitions', () => {
  it('are read from the brokers while none is registered in ZooKeeper, whatever is still stored there', async () => {
    await using broker = await ScriptedBroker.start();
    for (const partition of [2, 0, 1]) broker.produce('t12', partition, 'a');
    const { view, zookeeper } = viewOf({ bootstrap: [broker] });
    zookeeper.put('/brokers/topics/t12', '{"version":1,"partitions":{"0":[1]}}', '0x0');
    expect(await view.partitionsOf(['t12', 'none'])).toEqual(
      new Map([
        ['t12', [0, 1, 2]],
        ['none', []],
      ]),
    );
    expect(await view.existingTopics(['t12', 'none'])).toEqual(['t12', 'none'].map(existingTopic));
    expect(await view.partitionsOf([])).toEqual(new Map());
    zookeeper.put('/brokers/ids/1', registration('PLAINTEXT://a:1'), '0x2');
    expect(await view.partitionsOf(['t12'])).toEqual(new Map([['t12', [0]]]));
    expect(await view.existingTopics(['t12', 'none'])).toEqual([existingTopic('t12')]);
    zookeeper.put('/admin/delete_topics/t12', '', '0x0');
    expect(await view.existingTopics(['t12'])).toEqual([{ name: 't12', isToBeDeleted: true }]);
  });

  it('of a topic that the brokers reject do not affect those of the others', async () => {
    await using broker = await ScriptedBroker.start();
    for (const topic of ['good', 'secret']) broker.produce(topic, 0, 'a');
    broker.topicErrors.set('secret', 29);
    const { view, warnings } = viewOf({ bootstrap: [broker] });
    for (let look = 0; look < 2; look += 1) {
      expect(await view.partitionsOf(['good', 'secret'])).toEqual(new Map([['good', [0]]]));
    }
    expect(warnings).toEqual([
      expect.stringMatching(
        /TOPIC_AUTHORIZATION_FAILED .*"secret": .*Describe and Read permission.* ignored until/,
      ),
    ]);
    broker.topicErrors.clear();
    expect((await view.partitionsOf(['secret'])).get('secret')).toEqual([0]);
  });

  it('cause an error if no broker responds, or a topic is not available yet', async () => {
    const broker = await ScriptedBroker.start();
    const { view } = viewOf({ bootstrap: [broker] });
    broker.topicErrors.set('t12', 5);
    await expect(view.partitionsOf(['t12'])).rejects.toThrow(/LEADER_NOT_AVAILABLE .*"t12"/);
    await broker.stop();
    await expect(view.partitionsOf(['t12'])).rejects.toMatchObject({ code: 'BROKER_UNREACHABLE' });
  });
});

describe('the check whether brokers accept this client', () => {
  const registrations = { 1: registration('SASL_SSL://a:1'), 2: registration('SASL_SSL://a:2') };
  const secured = { protocol: 'SASL_SSL', registrations } as const;

  it('fails if brokers reject the client for good and none accepts it', async () => {
    const { view } = viewOf({ ...secured, connect: refusing({ 1: away, 2: refused }) });
    await expect(view.assertServed()).rejects.toBe(refused);
  });

  it('succeeds if one accepts it, and closes that connection', async () => {
    await using broker = await ScriptedBroker.start();
    const { connect } = clusterOf([broker]);
    const { view } = viewOf({
      ...secured,
      connect: (endpoint, signal) =>
        endpoint.port === 1 ? Promise.reject(refused) : connect(broker.endpoint, signal),
    });
    await expect(view.assertServed()).resolves.toBeUndefined();
  });

  it('succeeds if brokers are unavailable, or still silent when it is aborted', async () => {
    const all = viewOf({ ...secured, connect: refusing({ 1: away, 2: away }) });
    await expect(all.view.assertServed()).resolves.toBeUndefined();
    const { view } = viewOf({
      ...secured,
      signal: AbortSignal.timeout(20),
      connect: (_, signal) =>
        new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(away))),
    });
    await expect(view.assertServed()).resolves.toBeUndefined();
  });

  it('is skipped if nothing can be wrong, and fails if no listener fits', async () => {
    const connect = refusing({ 1: refused });
    const plain = viewOf({ registrations: { 1: registration('PLAINTEXT://a:1') }, connect });
    await expect(plain.view.assertServed()).resolves.toBeUndefined();
    await expect(viewOf({ registrations }).view.assertServed()).rejects.toMatchObject({
      code: 'BROKER_ERROR',
    });
  });

  it('fails if no server of bootstrap.servers accepts the client, because nobody else knows the partitions', async () => {
    await using broker = await ScriptedBroker.start();
    const bootstrap = [broker];
    await expect(viewOf({ bootstrap }).view.assertServed()).resolves.toBeUndefined();
    const { port } = broker.endpoint;
    const unreachable = viewOf({ bootstrap, connect: refusing({ [port]: away }) }).view.assertServed();
    await expect(unreachable).rejects.toMatchObject({
      code: 'BROKER_UNREACHABLE',
      message: expect.stringMatching(/none of bootstrap\.servers .*connection refused/) as string,
    });
    const wrong = viewOf({ bootstrap, connect: refusing({ [port]: refused }) }).view.assertServed();
    await expect(wrong).rejects.toMatchObject({ code: 'BROKER_ERROR', cause: refused });
  });

  it('succeeds with a warning if no broker is registered', async () => {
    const { view, warnings } = viewOf();
    await expect(view.assertServed()).resolves.toBeUndefined();
    expect(warnings).toEqual([expect.stringContaining('no broker is registered in /brokers/ids')]);
  });
});
