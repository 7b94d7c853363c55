// examples/deadLetters.ts. The guide's programs that use it run in spec/package/recipes.spec.ts.
import { randomBytes } from 'node:crypto';

import { logLevel, type KafkaConfig } from 'kafkajs';

import { openDeadLetters, type DeadLetters } from '../../../examples/deadLetters';
import { ZookeeperConsumerConnector, type ConnectorError, type Message } from '../../../lib';
import { silentLogger } from '../../../lib/common/logger';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import { blocksOf, run } from '../../support/pageCode';
import { waitFor } from '../../support/waitFor';

let cluster: Started;
let warnings: string[];
const opened: DeadLetters[] = [];
const connectors: ZookeeperConsumerConnector[] = [];

beforeEach(async () => {
  warnings = [];
  cluster = await startCluster({
    kafka: '4',
    topics: { orders: 3, 'orders.dead': 1 },
    brokerProperties: { 'auto.create.topics.enable': 'true' },
  });
});
afterEach(async () => {
  await Promise.all(connectors.splice(0).map((one) => one.shutdown()));
  await Promise.all(opened.splice(0).map((one) => one.close()));
  await cluster.stop();
});

/** kafkajs gives up at once here, as it does by default after 20 s. */
async function open(topic = 'orders.dead', more: Partial<KafkaConfig> = {}): Promise<DeadLetters> {
  const config: KafkaConfig = {
    brokers: [cluster.bootstrapServers],
    retry: { retries: 0 },
    logCreator:
      () =>
      ({ level, log }) => {
        if (level === logLevel.WARN) warnings.push(log.message);
      },
    ...more,
  };
  const dead = await openDeadLetters(topic, config);
  opened.push(dead);
  return dead;
}

function connect(group: string, logger = silentLogger): ZookeeperConsumerConnector {
  const connector = new ZookeeperConsumerConnector(
    {
      'group.membership': 'coordinator',
      'bootstrap.servers': cluster.bootstrapServers,
      'group.id': group,
      'rebalance.drain.timeout.ms': 100,
    },
    { logger },
  );
  connectors.push(connector);
  return connector;
}

async function streamOf(connector: ZookeeperConsumerConnector, options = {}) {
  return (await connector.createMessageStreams({ orders: 1 }, options)).get('orders')?.[0];
}

/** Fails all new messages of `orders` with this error. */
async function failAll(error: unknown = new Error('bad'), dead?: DeadLetters): Promise<void> {
  const { send } = dead ?? (await open());
  await using connector = connect('billing');
  const fail = (): never => {
    throw error;
  };
  await (await streamOf(connector))?.forEach(fail, { until: 'end', onFailure: send });
}

/** Sends a dead letter without a loop. */
function sendOne(dead: DeadLetters): Promise<void> {
  const raw = {
    topic: 'orders',
    partition: 0,
    offset: 0,
    key: null,
    value: null,
    headers: [],
  } as unknown as Message;
  return dead.send(raw, 'bad', { raw, attempt: 1, signal: AbortSignal.timeout(120_000) });
}

async function replay(): Promise<void> {
  await using connector = connect('replay');
  await (await open()).replay(connector);
}

const committed = (group = 'billing', topic = 'orders'): number =>
  cluster.committedOffsets(group).get(topic)?.get(0)?.offset ?? 0;
const valuesOf = (topic: string): string[] => cluster.messages(topic).map(({ value }) => String(value));
const headers = (name: string): string[] =>
  cluster
    .messages('orders.dead')
    .flatMap((letter) => letter.headers.filter(({ key }) => key === name).map(({ value }) => String(value)));
const header = (key: string, value: string | Buffer) => ({ key, value: Buffer.from(value) });
const untilWarned = (count = 1): Promise<unknown> =>
  waitFor(() => warnings.length >= count, { description: 'the failed sends' });

describe('a dead letter', () => {
  it('has the bytes and all headers of its message, which a replay restores', async () => {
    const own = [
      header('hop', 'a'),
      header('hop', Buffer.of(0x80)),
      header('__proto__', 'x'),
      header('größe', ''),
    ];
    const messages = [
      { partition: 2, key: Buffer.of(0xfe), value: Buffer.of(0xff, 0), headers: own },
      { partition: 2, key: null, value: null, headers: [] },
    ];
    cluster.produce(
      'orders',
      messages.map((one) => ({ ...one, timestampMs: 4711 })),
    );
    await failAll();

    const ours = (offset: number): unknown[] => [
      header('dead.source', `orders/2@${offset}`),
      header('dead.timestamp', '4711'),
      header('dead.topic', 'orders.dead'),
      header('dead.error', 'Error: bad'),
    ];
    expect(cluster.messages('orders.dead')).toMatchObject(
      messages.map((one, offset) => ({ ...one, partition: 0, headers: [...one.headers, ...ours(offset)] })),
    );
    await replay();
    expect(cluster.messages('orders')).toMatchObject([...messages, ...messages]);
    expect(warnings).toEqual([]);
  });

  it('has an empty header for a null one, and replaces our headers from another topic', async () => {
    const copied = [header('dead.source', 'carts/0@9'), header('dead.topic', 'carts.retry')];
    cluster.produce('orders', [{ value: 'a', headers: [{ key: 'none', value: null }, ...copied] }]);
    await failAll();
    expect(['none', 'dead.source', 'dead.topic'].map(headers)).toEqual([
      [''],
      ['orders/0@0'],
      ['orders.dead'],
    ]);
  });

  const circular = new Error('circular');
  circular.cause = circular;
  it.each([
    [
      new TypeError('fetch failed', { cause: new AggregateError([new Error('v6'), new Error('v4')]) }),
      'TypeError: fetch failed\ncaused by AggregateError\ncaused by Error: v6\ncaused by Error: v4',
    ],
    [circular, 'Error: circular'],
    [{ status: 503 }, '{ status: 503 }'],
  ])('records an error with its causes (%#)', async (error, text) => {
    cluster.produce('orders', ['a']);
    await failAll(error);
    expect(headers('dead.error')).toEqual([text]);
  });

  it('is compressed, as is its replay', async () => {
    const value = 'x'.repeat(1_500_000);
    cluster.produce('orders', [value], { compression: 'gzip' });
    await failAll();
    await replay();
    expect(valuesOf('orders').map((one) => one === value)).toEqual([true, true]);
  });

  it('is sent for each message of a failed batch', async () => {
    cluster.produce(
      'orders',
      ['a', 'b'].map((value) => ({ partition: 0, value })),
    );
    const stream = await streamOf(connect('billing'));
    await stream?.forEachBatch(() => Promise.reject(new Error('bad')), {
      until: 'end',
      onFailure: (await open()).send,
    });
    expect(valuesOf('orders.dead')).toEqual(['a', 'b']);
  });
});

it.each(['decoder', 'handler'])("the guide's recipe gets past a huge error of the %s", async (where) => {
  const refusal = new Error(randomBytes(2_000_000).toString('hex'));
  const validate = (value: Buffer): Buffer => {
    if (String(value) === 'bad') throw refusal;
    return value;
  };
  const errors: ConnectorError[] = [];
  const warn = (_: string, { error }: { error?: ConnectorError } = {}): void => {
    if (error?.code === 'DECODE_FAILED') errors.push(error);
  };
  const connector = connect('billing', { ...silentLogger, warn });
  const stream = await streamOf(connector, where === 'decoder' ? { valueDecoder: validate } : {});
  const stored: string[] = [];
  const store = ({ value }: Message): unknown => stored.push(String(validate(value as Buffer)));
  cluster.produce(
    'orders',
    ['bad', 'good'].map((value) => ({ partition: 0, value })),
  );

  const recipe = blocksOf('guide/recipes.md', 'Dead letters')
    .join('')
    .replace(/^import .*/, '');
  const running = run(recipe, { stream, store, openDeadLetters: (topic: string) => open(topic) });
  await Promise.race([running, waitFor(() => stored.length > 0, { description: 'the good message' })]);
  await Promise.all([connector.shutdown(), running]);

  expect([stored, valuesOf('orders.dead'), committed()]).toEqual([['good'], ['bad'], 2]);
  const logged = errors.map(({ message, cause }) => [message.length < 2_000, cause === refusal]);
  expect(logged).toEqual(where === 'decoder' ? [[true, true]] : []);
});

describe('a send', () => {
  /** Starts a loop whose first send finds its topic unavailable. */
  async function startInOutage(begin: () => unknown, signal?: AbortSignal) {
    cluster.produce('orders', ['a']);
    const [dead, connector] = [await open(), connect('billing')];
    const fail = async (): Promise<void> => {
      await begin();
      throw new Error('bad');
    };
    const running = (await streamOf(connector))?.forEach(fail, { onFailure: dead.send, signal });
    await untilWarned();
    return { dead, connector, running };
  }
  const refuseWrites = (): unknown =>
    cluster.failNextRequest({ api: 'Produce', errorCode: 'NOT_ENOUGH_REPLICAS', times: 1_000 });

  it('outlasts an outage of the brokers', async () => {
    const { connector, running } = await startInOutage(() => cluster.stopBroker(1));
    await untilWarned(2);
    await cluster.startBroker(1);
    await waitFor(() => valuesOf('orders.dead').length, { description: 'the dead letter' });
    await Promise.all([connector.shutdown(), running]);
    expect(warnings[0]).toContain('cannot send to orders.dead yet');
  });

  it('finds the new leader if the old one has fallen silent', async () => {
    await using pair = await startCluster({ kafka: '4', brokers: 2, topics: { dead: { replicas: 2 } } });
    const config = {
      brokers: pair.bootstrapServers.split(',').reverse(),
      requestTimeout: 1_000,
      logLevel: logLevel.NOTHING,
    };
    const dead = await openDeadLetters('dead', config);
    try {
      await sendOne(dead);
      pair.network.blackHole({ server: 'broker', number: 1 });
      pair.moveLeader('dead', 0, 2);
      await sendOne(dead);
      expect(pair.messages('dead')).toHaveLength(2);
    } finally {
      await dead.close();
    }
  });

  it('goes to the new leader if the only bootstrap broker is down', async () => {
    await using pair = await startCluster({ kafka: '4', brokers: 2, topics: { dead: { replicas: 2 } } });
    pair.moveLeader('dead', 0, 1);
    const brokers = pair.bootstrapServers.split(',').slice(0, 1);
    const dead = await openDeadLetters('dead', { brokers, logLevel: logLevel.NOTHING });
    try {
      await sendOne(dead);
      await pair.stopBroker(1);
      await sendOne(dead);
      expect(pair.messages('dead')).toHaveLength(2);
    } finally {
      await dead.close();
    }
  });

  it('waits for a topic that has disappeared, and does not create it', async () => {
    const { connector, running } = await startInOutage(() => cluster.deleteTopic('orders.dead'));
    cluster.createTopic('orders.dead');
    await waitFor(() => valuesOf('orders.dead').length, { description: 'the dead letter' });
    await Promise.all([connector.shutdown(), running]);
    expect(valuesOf('orders.dead')).toEqual(['a']);
  });

  it('lets a shutdown end, and leaves the message uncommitted', async () => {
    const { connector, running } = await startInOutage(refuseWrites);
    await Promise.all([connector.shutdown(), running]);
    expect([valuesOf('orders.dead'), committed()]).toEqual([[], 0]);
  });

  it('ends at close, so that an aborted loop ends too', async () => {
    const stop = new AbortController();
    const { dead, connector, running } = await startInOutage(refuseWrites, stop.signal);
    stop.abort();
    await Promise.all([dead.close(), running]);
    await connector.shutdown();
    expect([valuesOf('orders.dead'), committed()]).toEqual([[], 0]);
  });

  it.each([
    ['Produce', 'MESSAGE_TOO_LARGE'],
    ['Produce', 'CORRUPT_MESSAGE'],
    ['Metadata', 'TOPIC_AUTHORIZATION_FAILED'],
  ] as const)('fails the loop if %s is answered with %s', async (api, errorCode) => {
    cluster.produce('orders', ['a']);
    const dead = await open();
    cluster.failNextRequest({ api, errorCode, topic: 'orders.dead', times: 1_000 });
    await expect(failAll(new Error('bad'), dead)).rejects.toThrow('cannot send to orders.dead');
    expect(committed()).toBe(0);
  });
});

describe('the producer', () => {
  const connections = (): unknown[] =>
    cluster.network.connections().filter(({ server }) => server === 'broker');
  async function untilDisconnected(): Promise<void> {
    // The broker sees the end of a connection a moment after the client.
    await waitFor(() => connections().length === 0, { description: 'the end of all connections' });
  }

  it('is connected from the start until close', async () => {
    const dead = await open();
    await waitFor(() => connections().length === 1, { description: "the end of the admin's connection" });
    const atStart = connections();
    await sendOne(dead);
    expect(connections()).toEqual(atStart);
    await dead.close();
    await untilDisconnected();
  });

  it('does not connect for a send after close', async () => {
    const dead = await open();
    await dead.close();
    await expect(sendOne(dead)).rejects.toThrow('cannot send to orders.dead');
    expect(valuesOf('orders.dead')).toEqual([]);
    await untilDisconnected();
  });

  it('leaves no connection if kafkajs retries sends beyond close', async () => {
    let failures = 0;
    const dead = await open('orders.dead', {
      retry: { retries: 1_000, initialRetryTime: 50, maxRetryTime: 50 },
      logCreator:
        () =>
        ({ level }) => {
          if (level === logLevel.ERROR) failures++;
        },
    });
    await cluster.stopBroker(1);
    const sends = Promise.allSettled([sendOne(dead), sendOne(dead), sendOne(dead)]);
    await waitFor(() => failures > 10, { description: 'the retries of kafkajs' });
    await dead.close();
    await cluster.startBroker(1);
    expect(await sends).toContainEqual({ status: 'fulfilled', value: undefined });
    await untilDisconnected();
  });
});

it('a mistyped topic is refused at the start, and is not created', async () => {
  await expect(open('orders.daed')).rejects.toThrow('cannot open the topic orders.daed');
  expect(() => cluster.messages('orders.daed')).toThrow('Unknown topic');
});

describe('a replay', () => {
  it('sends each dead letter once, also while the service fails it again', async () => {
    cluster.produce('orders', ['a', 'b', 'c']);
    await failAll();
    const stream = await streamOf(connect('billing'));
    void stream?.forEach(() => Promise.reject(new Error('again')), { onFailure: (await open()).send });
    await replay();
    await waitFor(() => valuesOf('orders.dead').length >= 6, { description: 'the second failures' });
    expect(valuesOf('orders').join('')).toBe('aabbcc');
    await replay();
    expect(valuesOf('orders').join('')).toBe('aaabbbccc');
  });

  it.each([
    [[], 'orders.dead/0@0 has no valid header dead.source'],
    [[header('dead.source', 'orders/3@0')], 'orders has no partition 3'],
  ])('does not skip a message that it cannot send back (%#)', async (own, text) => {
    cluster.produce('orders.dead', [{ value: 'a', headers: own }]);
    await expect(replay()).rejects.toThrow(text);
    expect(committed('replay', 'orders.dead')).toBe(0);
  });
});
