import { decoders, ZookeeperConsumerConnector } from '../../../lib';
import { GroupAdmin } from '../../../lib/admin';
import { settingsFor } from '../../support/clientSecurity';
import { certificates } from '../../support/cluster/certificates';
import { freePorts } from '../../support/cluster/freePorts';
import { securedBrokers } from '../../support/cluster/securedBrokers';
import { startCluster } from '../../support/cluster/startCluster';
import { Producer } from '../../support/produce/Producer';
import { SocksProxy } from '../../support/proxy/SocksProxy';

/** The only name in the broker's certificate. */
const BROKER = 'elsewhere.invalid:9093';

it('a coordinator group reads with SASL_SSL from a broker whose name only a SOCKS proxy knows', async () => {
  using proxy = await SocksProxy.start();
  const [securePort = 0] = await freePorts(1);
  proxy.routes.set(BROKER, securePort);
  const { brokerProperties: secured, ...logins } = await securedBrokers({
    protocols: ['PLAINTEXT', 'SASL_SSL'],
  });
  await using cluster = await startCluster({
    on: 'real',
    kafka: '3.9.1',
    brokers: 1,
    ...logins,
    brokerProperties: async (broker) => {
      const plain = `PLAINTEXT://${broker.host}:${broker.port}`;
      return {
        ...(typeof secured === 'function' && (await secured(broker))),
        listeners: `${plain},SASL_SSL://${broker.host}:${securePort}`,
        'advertised.listeners': `${plain},SASL_SSL://${BROKER}`,
        'ssl.keystore.location': (await certificates()).elsewhere,
      };
    },
  });
  await cluster.createTopic('orders', { partitions: 1 });
  await using producer = new Producer({ brokers: cluster.brokers });
  await producer.send('orders', 0, [{ value: 'a' }, { value: 'b' }]);

  const settings = {
    ...(await settingsFor({ protocol: 'SASL_SSL', mechanism: 'SCRAM-SHA-256' })),
    'bootstrap.servers': BROKER,
    'group.membership': 'coordinator',
    'group.id': 'g',
    'auto.offset.reset': 'smallest',
  } as const;
  const options = { socketFactory: proxy.socketFactory, logger: null };
  await using connector = new ZookeeperConsumerConnector(settings, options);
  const streams = await connector.createMessageStreams({ orders: 1 }, { valueDecoder: decoders.utf8 });
  const read: unknown[] = [];
  for await (const { value } of streams.get('orders')?.[0] ?? []) if (read.push(value) === 2) break;
  expect(read).toEqual(['a', 'b']);
  expect((await new GroupAdmin(settings, options).describeGroup('g')).members).toBe(1);
  expect([...proxy.asked]).toEqual([BROKER]);
});
