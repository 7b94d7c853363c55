import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import { setUpClient } from '../../../../lib/setUpClient';
import { useSessions } from '../../../support/cluster/useSessions';
import { StoreFiles } from '../../config/support/tlsFixtures';
import { API_VERSIONS, FakeBroker } from '../../kafka/support/FakeBroker';
import { responding, WITH_LOGIN } from '../../kafka/support/logIn';
import { saslListener } from '../../kafka/support/saslListener';
import { framed, UnusualServer } from '../../zookeeper/support/UnusualServer';

// Real logins need a KDC and a compiler, so real/security runs them only for a release.

/** Replaces the npm package `kerberos`. It records the service for which it is asked to get a ticket. */
const KERBEROS_PACKAGE = `
exports.initializeClient = async (service) => {
  require('node:fs').writeFileSync(__dirname + '/service', service);
  return {
    contextComplete: false,
    async step(challenge) {
      this.contextComplete = challenge !== '';
      return this.contextComplete ? null : btoa('ticket');
    },
    unwrap: async (token) => token,
    wrap: async (token) => token,
  };
};`;

const ENTRY = 'com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true';
const NO_SECURITY_LAYER = Buffer.from([1, 0, 0, 0]);
const SASL = 102;

const { open } = useSessions();
let files: StoreFiles;

const requestedService = (): string => readFileSync(path.join(files.folder, 'service'), 'utf8');

beforeEach(() => {
  files = new StoreFiles();
  writeFileSync(path.join(files.folder, 'kerberos.js'), KERBEROS_PACKAGE);
  jest.replaceProperty(process, 'env', { ...process.env, NODE_PATH: files.folder });
});

afterEach(() => {
  jest.restoreAllMocks();
  files.remove();
});

describe('A Kerberos login', () => {
  it.each([
    ['kafka@localhost', { 'sasl.kerberos.service.name': 'kafka' }],
    ['events@localhost', { 'sasl.jaas.config': `${ENTRY} serviceName="events";` }],
  ])('sends a broker the ticket for %s', async (service, settings) => {
    const respond = jest.fn((_token: Buffer) => NO_SECURITY_LAYER);
    await using broker = await FakeBroker.start(
      saslListener({
        version: 1,
        tokens: 3,
        mechanisms: { GSSAPI: () => respond },
        handler: responding({ [API_VERSIONS]: WITH_LOGIN }),
      }),
    );
    const { port } = broker.endpoint;
    const group = {
      'group.id': 'g',
      'group.membership': 'coordinator',
      'bootstrap.servers': `localhost:${port}`,
    };
    const { connect } = setUpClient(
      { ...group, 'security.protocol': 'SASL_PLAINTEXT', ...settings },
      { logger: null },
    );

    const connection = await connect({ host: 'localhost', port }, new AbortController().signal);
    connection.close();

    expect(requestedService()).toBe(service);
    expect(respond.mock.calls.flat()).toEqual([Buffer.from('ticket'), Buffer.alloc(0), NO_SECURITY_LAYER]);
  });

  describe('to ZooKeeper', () => {
    let server: UnusualServer;

    beforeEach(async () => {
      server = new UnusualServer();
      server.timeoutMs = 60_000;
      const usual = server.respond;
      server.respond = (request) => (request.type === SASL ? framed(NO_SECURITY_LAYER) : usual(request));
      await server.listen();
    });

    afterEach(() => server.stop());

    it.each([
      ['zookeeper@localhost', {}],
      ['zk@localhost', { 'zookeeper.sasl.client.username': 'zk' }],
    ])('uses the ticket for %s', async (service, settings) => {
      const session = await open({
        'zookeeper.connect': server.address.replace('127.0.0.1', 'localhost'),
        'java.security.auth.login.config': files.text(`Client { ${ENTRY}; };`),
        ...settings,
      });
      await session.close();

      expect(requestedService()).toBe(service);
      expect(server.of(SASL)).toHaveLength(3);
    });
  });
});
