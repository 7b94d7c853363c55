import { inspect } from 'node:util';

import { loadConsumerProperties } from '../../../lib/config/loadConsumerProperties';
import { resolveConfig } from '../../../lib/config/resolveConfig';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { StoreFiles } from './support/tlsFixtures';

const files = new StoreFiles();
const REQUIRED = 'group.id=g\nzookeeper.connect=localhost:2181\n';
const load = (text: string): Promise<object> => loadConsumerProperties(files.text(REQUIRED, text));

afterAll(() => files.remove());

describe('console.log of a properties file', () => {
  it.each([
    'bootstrap.servers=app:Test0nly@broker.test:9093',
    'zookeeper.connect=app:Test0nly@zk.test:2181',
    'schema.registry.url=https://app:Test0nly@registry.test:8081',
    'schema.registry.url=https://app:a/b Test0nly@registry.test',
    'repository=https://Test0nly@git.test',
    'hub=Endpoint=sb://hub.test/;SharedAccessKeyName=app;SharedAccessKey=Test0nly',
    'storage=AccountName=app;AccountKey=Test0nly',
    'database=Server=db.test;Uid=app;Pwd=Test0nly',
    'database=jdbc:oracle:thin:app/Test0nly@db.test',
    'blob=https://blob.test/a?sv=1&sig=Test0nly',
    'service=https://api.test/?api_key=Test0nly',
    'sasl.oauthbearer.client.credentials.client.secret=Test0nly',
  ])('hides the password in %s', async (line) => {
    expect(inspect(await load(line))).not.toContain('Test0nly');
  });

  it.each(['https://registry.test:8081/a?b=c', 'billing@EXAMPLE.COM'])('shows %s', async (value) => {
    expect(inspect(await load(`other=${value}`))).toContain(value);
  });
});

describe('backslashes in a properties file', () => {
  it.each([
    String.raw`ssl.truststore.location=C:\kafka\trust.jks`,
    String.raw`ssl.keystore.location=certs\new.p12`,
    String.raw`java.security.auth.login.config=C\:\temp\test.conf`,
  ])('are explained in the error about %s', async (line) => {
    const settings = { ...(await load(`security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\n${line}`)) };
    const { faults = [] } = connectorErrorOf(() => resolveConfig(settings)).context;
    const explained = faults.filter((fault) => fault.includes('a backslash in a properties file'));
    expect(explained.map((fault) => fault.split(':')[0])).toContain(line.split('=')[0]);
  });

  it('cause a warning that hides the value, if the value is still valid', async () => {
    const { warnings } = resolveConfig(await load(String.raw`zookeeper.auth=digest:app:hush\hush`));
    expect(warnings).toEqual([expect.stringContaining('line 3: as in Java, a backslash')]);
    expect(warnings.join()).not.toContain('hush');
  });

  it.each([String.raw`C\:\\kafka\\trust.jks`, String.raw`a\nb\u00e9\=\"`, 'one \\\n  two \\\nmore'])(
    'cause no warning in %j',
    async (value) => {
      expect(resolveConfig(await load(`external=${value}`)).warnings).toEqual([]);
    },
  );
});

describe('a large properties file', () => {
  it('may have a value that looks like many comments', async () => {
    expect(resolveConfig(await load(`external=a${' #'.repeat(500_000)}"`)).warnings).toEqual([]);
  });

  it('is refused for a misspelt security setting, even among many unknown names', async () => {
    const names = Array.from({ length: 500 }, (_, index) => `ssl.some.property.${index}=1\n`);
    const settings = await load(`${names.join('')}security.protocl=SSL`);
    expect(connectorErrorOf(() => resolveConfig(settings)).context.faults).toEqual([
      expect.stringContaining('"security.protocl": it is unknown'),
    ]);
  });

  it('causes a limited number of warnings', async () => {
    expect(resolveConfig(await load('external=1\n'.repeat(1000))).warnings).toHaveLength(100);
  });
});
