import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { parseJaasEntry } from '../../../../lib/config/security/jaasSyntax';
import { connectorErrorOf } from '../../../support/connectorErrorOf';
import { problemsOf, resolve, type GivenSettings } from '../support/securitySettings';

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule';
const SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule';

interface Vector {
  readonly text: string;
  readonly options: Readonly<Record<string, string>> | null;
}

const VECTORS = JSON.parse(
  readFileSync(join(__dirname, '../../../fixtures/config-jaas/vectors.json'), 'utf8'),
) as readonly Vector[];

const accepted = VECTORS.filter(({ options }) => options !== null);
const refused = VECTORS.filter(({ options }) => options === null);

const settingsWith = (text: string): GivenSettings => ({
  'security.protocol': 'SASL_PLAINTEXT',
  'sasl.mechanism': text.startsWith(SCRAM) ? 'SCRAM-SHA-256' : 'PLAIN',
  'sasl.jaas.config': text,
});
const loginOf = (text: string): unknown => resolve(settingsWith(text)).security.sasl;

describe('sasl.jaas.config', () => {
  it.each(accepted)('is read as in Java: $text', ({ text, options }) => {
    expect(Object.fromEntries(parseJaasEntry(text).options)).toEqual(options);
  });

  it.each(refused)('is refused as in Java: $text', ({ text }) => {
    expect(connectorErrorOf(() => parseJaasEntry(text)).code).toBe('CONFIG_INVALID');
  });

  it('contains a user name and a password', () => {
    expect(loginOf(`${PLAIN} required username="alice" password="se\\"cr\\\\et";`)).toMatchObject({
      username: 'alice',
      password: 'se"cr\\et',
    });
  });

  // As in the Kafka clients 2.8.2 and 3.9.1, like the next test.
  it.each(['required', 'REQUISITE', 'sufficient', 'Optional'])('accepts the control flag %s', (flag) => {
    const text = `${PLAIN} ${flag} username="a" password="b";`;
    expect(loginOf(text)).toMatchObject({ username: 'a', password: 'b' });
  });

  it('uses the last value of a repeated option, and reports the repetition', () => {
    const text = `${SCRAM} required username="a" password="x" password="y" username="b" z="1" z="2";`;
    expect(loginOf(text)).toMatchObject({ username: 'b', password: 'y' });
    expect(resolve(settingsWith(text)).warnings).toEqual([
      expect.stringContaining('(1)'),
      expect.stringContaining('username and password more than once'),
    ]);
  });

  it('counts options that have no effect', () => {
    const text = `${SCRAM} required username='a' password='b' serviceName=kafka tokenauth="false";`;
    expect(resolve(settingsWith(text)).warnings).toEqual([expect.stringContaining('(2)')]);
  });

  it.each([
    ['', 'it is empty'],
    [`${PLAIN} required username="a";`, 'the password is missing'],
    [`${PLAIN} required password="b";`, 'the username is missing'],
    [`${PLAIN} required username="" password="b";`, 'the username is empty'],
    [`${PLAIN} required username="a" password="";`, 'the password is empty'],
    [`${PLAIN} required username="a" password="b\\0";`, 'the character U+0000'],
    [`${PLAIN} required username="a" password="b"`, 'does not end with a semicolon'],
    [`${PLAIN} required username="a" password=b/c;`, 'in a comment, which starts with "/"'],
    [`${PLAIN} required username="a" password="b"; x`, 'only one login module'],
    [`${PLAIN} username="a" password="b";`, 'not followed by "required"'],
    [`${PLAIN} required username="a" password=;`, 'is not a list of name="value" (1 can be read)'],
    ['username=a password=b', 'not followed by "required"'],
    [`${SCRAM} required username="a" password="b" tokenauth="TRUE";`, 'delegation token'],
    ['com.example.OwnLoginModule required;', 'OwnLoginModule" is not supported'],
  ])('refuses %j', (text, why) => {
    expect(problemsOf(settingsWith(text))).toEqual([expect.stringContaining(why)]);
  });

  it.each([
    `${PLAIN} required username=hidden1 password="hidden2"hidden3";`,
    `${PLAIN} required username="hidden1" password=hidden2=hidden3;`,
    `${PLAIN} hidden1 hidden2`,
    'hidden1 required username=hidden2 password=hidden3;',
    'hidden1:hidden2',
    `${PLAIN} required username="hidden1" password="hidden2`,
    `${PLAIN} required username="hidden1" password="hidden2"; hidden3`,
  ])('is not shown in messages, not even in part: %s', (text) => {
    expect(connectorErrorOf(() => resolve(settingsWith(text))).message).not.toMatch(/hidden\d/);
  });
});
