import { inspect } from 'node:util';

import { CONFIG_TABLE } from '../../../lib/config/configTable';
import { loadConsumerProperties } from '../../../lib/config/loadConsumerProperties';
import { resolveConfig } from '../../../lib/config/resolveConfig';
import type { Setting } from '../../../lib/config/settingTypes';
import { problemsOf, PLAIN_LOGIN } from './support/securitySettings';
import { fixture, StoreFiles } from './support/tlsFixtures';

const files = new StoreFiles();
afterAll(() => files.remove());

const WORD = 'quokka';
const LOGIN = PLAIN_LOGIN.replace('pass-word', WORD);
const SECURED = {
  'group.id': 'g',
  'zookeeper.connect': 'h',
  'bootstrap.servers': 'h:9092',
  'zookeeper.ssl.client.enable': true,
  'security.protocol': 'SASL_SSL',
  'sasl.mechanism': 'PLAIN',
  'sasl.jaas.config': PLAIN_LOGIN,
};

/** The warnings, or the error with its context. */
function saidAbout(settings: object): string {
  try {
    return resolveConfig({ ...SECURED, ...settings }).warnings.join('\n');
  } catch (error) {
    return `${String(error)} ${JSON.stringify(error)}`;
  }
}

const TABLE = Object.entries<Setting>(CONFIG_TABLE);

function settingsThatShow(value: unknown, others: object = {}): string[] {
  return TABLE.filter(([name, { kinds }]) =>
    saidAbout({
      'group.membership': kinds?.find((kind) => kind !== 'migrating'),
      ...others,
      [name]: value,
    }).includes(WORD),
  ).map(([name]) => name);
}

describe('A secret in the wrong setting', () => {
  it.each([WORD, `${WORD}-2024!`, `/Ab+${WORD}/9=`, `SSL${WORD}`, `a, ${WORD}`])(
    'can be shown only where names and addresses belong: %s',
    (password) => {
      expect(settingsThatShow(password).filter((name) => !/\.(id|connect|servers)$/.test(name))).toEqual([]);
    },
  );

  it.each([
    ['a login', LOGIN],
    ['ZooKeeper credentials', `digest:app:${WORD}`],
    ['a key', fixture('client.key').replace('\n', `\n${WORD}`)],
    ['an object with a password', { password: WORD }],
    ['the next line of the file', `SSL ssl.key.password=${WORD}`],
  ])('is shown nowhere if it is %s', (_what, value) => {
    expect(settingsThatShow(value)).toEqual([]);
  });

  it.each([{ 'ssl.key.password': `${WORD}/!` }, { 'sasl.jaas.config': LOGIN.replace(WORD, `${WORD}/!`) }])(
    'is shown nowhere if it is also in the right setting: %j',
    (others) => {
      expect(settingsThatShow(`${WORD}/!`, others)).toEqual([]);
    },
  );

  it.each([
    ['security.protocol', 'SASL-TLS'],
    ['ssl.enabled.protocols', 'TLSv1.2, SSLv2'],
    ['auto.offset.reset', 'earlyest'],
    ['socket.timeout.ms', '30000 ms'],
  ])('is not suspected in an ordinary mistake: %s=%s', (name, value) => {
    expect(problemsOf({ [name]: value })).toEqual([expect.stringContaining(`got "${value}"`)]);
  });
});

describe('A properties file', () => {
  it.each([
    `ssl.key.password=\n${WORD}\n${WORD}`,
    `ssl.key.password${WORD}`,
    `MIG/${WORD}+A==`,
    `ssl.key.password=\n${WORD}:9\n${WORD}:"9"`,
    `ssl.key.password=\n${WORD} ${WORD}`,
    `ssl.key.password-${WORD}=9`,
    `ssl.keystore.key=-----BEGIN PRIVATE KEY-----\nMIG${WORD}\n-----END PRIVATE KEY-----`,
  ])('with a secret in place of a name causes a warning without it: %j', async (text) => {
    const settings = await loadConsumerProperties(files.text(text));
    expect(inspect(settings)).not.toContain(WORD);
    const said = saidAbout({ ...settings, 'ssl.keystore.key': undefined });
    expect(said).toContain('hidden) is unknown');
    expect(said).not.toContain(WORD);
  });

  it('can be logged without its secrets', async () => {
    const secrets = TABLE.filter(([, setting]) => 'secret' in setting).map(([name]) => name);
    const lines = [...secrets, 'external.db.password'].map((name) => `${name}=${WORD}\n`);
    const settings = await loadConsumerProperties(files.text('group.id=billing\n', ...lines));
    expect(inspect(settings)).toContain("'group.id': 'billing'");
    expect(inspect(settings)).not.toContain(WORD);
    expect(settings['ssl.key.password']).toBe(WORD);
  });
});
