import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { ConnectorError } from '../../../lib/common/errors';
import { loadConsumerProperties } from '../../../lib/config/loadConsumerProperties';
import { resolveConfig } from '../../../lib/config/resolveConfig';
import { exceptOnWindows } from '../../support/exceptOnWindows';
import { keywords, withKeywords } from '../../support/keywords';
import { WAIT_LIMIT_MS, withDeadline } from '../../support/waitFor';

let folder: string;
let file: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'consumer-properties-'));
  file = join(folder, 'consumer.properties');
});

afterAll(() => rm(folder, { recursive: true }));

async function load(content: string | Buffer): Promise<unknown> {
  await writeFile(file, content, 'latin1');
  return loadConsumerProperties(file);
}

async function errorOf(loading: Promise<unknown>): Promise<ConnectorError> {
  const error: unknown = await loading.then(
    () => 'nothing',
    (reason: unknown) => reason,
  );
  if (!ConnectorError.is(error)) throw new Error(`Not refused, but: ${String(error)}`);
  expect(error.code).toBe('CONFIG_INVALID');
  return error;
}

/** What is wrong with a file with this content. */
async function problemOf(content: string | Buffer): Promise<string> {
  const { message, context } = await errorOf(load(content));
  const [problem = ''] = context.faults ?? [];
  expect(message).toMatch(keywords(`${JSON.stringify(file)} … ${problem}`));
  return problem;
}

describe('loadConsumerProperties', () => {
  it.each([
    ['an empty file', '', {}],
    ['a line without a line break', 'group.id=g', { 'group.id': 'g' }],
    ['all kinds of line breaks', 'a=1\nb=2\r\nc=3\rd=4', { a: '1', b: '2', c: '3', d: '4' }],
    [
      'an equals sign, colon or space between name and value',
      'a=1\nb:2\nc 3\nd\t4',
      { a: '1', b: '2', c: '3', d: '4' },
    ],
    ['spaces around names and values', '  a = 1\n\tb :\f2\nc   3', { a: '1', b: '2', c: '3' }],
    ['spaces at the end, which are kept', 'a=1 \nb= \t', { a: '1 ', b: '' }],
    ['more separators in the value', 'a=b=c\nd: e:f', { a: 'b=c', d: 'e:f' }],
    ['names without values', 'a\nb=\nc:', { a: '', b: '', c: '' }],
    ['a value without a name', '=1', { '': '1' }],
    ['comments', '# a=1\n  ! b=2\nc=3 # no comment\n#d\\\ne=4', { c: '3 # no comment', e: '4' }],
    ['blank lines', '\n \t\f\na=1\n\n', { a: '1' }],
    ['a continued line', 'a=1,\\\n    2,\\\r\n\t3\nb=4', { a: '1,2,3', b: '4' }],
    ['a line that is continued at the end of the file', 'a=1\\', { a: '1' }],
    ['a comment sign at the start of a continuation', 'a=1\\\n#2', { a: '1#2' }],
    ['an escaped backslash at the end of a line', 'a=1\\\\\nb=2', { a: '1\\', b: '2' }],
    ['escapes', 'a\\ b\\=\\:c=\\t\\n\\r\\f\\\\\\q\\"', { 'a b=:c': '\t\n\r\f\\q"' }],
    ['characters as Unicode escapes', '\\u00e9=\\u20AC\\ud83d\\ude00\\u003d', { é: '€😀=' }],
    ['a Unicode escape that continues in the next line', 'a=\\u00\\\n  41', { a: 'A' }],
    ['characters of ISO-8859-1', 'ö=\xa0\xff', { ö: '\xa0ÿ' }],
    ['a repeated name, whose last value wins', 'a=1\nb=2\na=3\n\\u0061=4', { a: '4', b: '2' }],
  ])('reads %s', async (_what, content, properties) => {
    expect(await load(content)).toEqual(properties);
  });

  it('reads UTF-8 as ISO-8859-1, as Java does', async () => {
    expect(await load(Buffer.from('a=é'))).toEqual({ a: 'Ã©' });
  });

  it('treats names such as __proto__ like any other', async () => {
    const loaded = Object.entries((await load('__proto__=1\nconstructor=2')) as object);
    expect(loaded).toEqual([
      ['__proto__', '1'],
      ['constructor', '2'],
    ]);
  });

  it('leaves it to the constructor to check values and to warn about names', async () => {
    const loaded = await load(
      'group.id=g\nzookeeper.connect=h1:2181,\\\n  h2:2181/kafka\nauto.commit.interval.ms= 500 \nzk.connect=x',
    );
    const { config, warnings } = resolveConfig(loaded);
    expect(config['zookeeper.connect']).toBe('h1:2181,h2:2181/kafka');
    expect(config['auto.commit.interval.ms']).toBe(500);
    expect(warnings).toEqual([expect.stringContaining('"zk.connect" is unknown')]);
    expect(await load('fetch.min.bytes=many')).toEqual({ 'fetch.min.bytes': 'many' });
  });

  it('reads a file of 1 MiB, but no larger one', async () => {
    const comment = `#${'x'.repeat((1 << 20) - 5)}\na=1`;
    expect(await load(comment)).toEqual({ a: '1' });
    expect(await problemOf(`${comment} `)).toMatch(keywords('larger … 1048576'));
  });

  it.each([
    ['\\u', 'a=\\u', 1],
    ['too few digits', 'a=1\n# \\u\nb=\\u12\nc=3', 3],
    ['another character', 'a=1\r\nb=C:\\\\users\r\nc=C:\\users', 3],
    ['in a name', '\\u12x4=1', 1],
    ['a continued line', 'a=1\nb=2,\\\n  \\uxxxx,\\\n 3\nc=\\u', 2],
  ])('reports the line of a malformed escape: %s', async (_what, content, line) => {
    expect(await problemOf(content)).toMatch(keywords(`line ${line}: … four hexadecimal digits`));
  });

  it.each([
    ['a\0=1', 1],
    ['# comment\r\na=1\rb=2\n\0', 4],
  ])('reports the line of a zero byte: %j', async (content, line) => {
    expect(await problemOf(content)).toMatch(keywords(`line ${line}: … U+0000`));
  });

  it.each([
    ['a=1\n\\\n#b=2', 2],
    [' \t\\', 1],
  ])('refuses a line with nothing but the backslash that continues it: %j', async (content, line) => {
    expect(await problemOf(content)).toMatch(keywords(`line ${line}: … nothing before`));
  });

  it('reads a file with a UTF-8 byte order mark as UTF-8', async () => {
    expect(await load(Buffer.from('\ufeffgroup.id=é\nb=\\u00e9'))).toEqual({ 'group.id': 'é', b: 'é' });
    expect(await load(Buffer.from('\ufeff'))).toEqual({});
  });

  it.each([
    ['with a byte order mark', Buffer.from('\ufeffa=1\n', 'utf16le')],
    ['with a byte order mark, big-endian', Buffer.from('\ufeffa=1\n', 'utf16le').swap16()],
    ['without a byte order mark', Buffer.from('a=1\n', 'utf16le')],
    ['without a byte order mark, big-endian', Buffer.from('a=1\n', 'utf16le').swap16()],
  ])('recognises a UTF-16 file: %s', async (_what, content) => {
    expect(await problemOf(content)).toMatch(keywords('UTF-16 … UTF-8'));
  });

  it('lets the connector warn about repeated names, also with a copy of the settings', async () => {
    const loaded = (await load('group.id=SECRET\nzookeeper.connect=h\ngroup.id=b\n')) as object;
    const { config, warnings } = resolveConfig({ ...loaded, 'client.id': 'c' });
    expect(config['group.id']).toBe('b');
    expect(warnings).toEqual([withKeywords(`${JSON.stringify(file)} … "group.id" … line 1 … line 3`)]);
  });

  it.each([
    ['ssl.key.password=SECRET # prod', 'comment on a separate line'],
    ['ssl.key.password = "SECRET"', 'remove the quotes'],
    ['ssl.key.password=SECRÉT', 'UTF-8 … ISO-8859-1'],
  ])('lets the connector warn about a probable mistake: %s', async (line, advice) => {
    const loaded = await load(Buffer.from(`group.id=g\nzookeeper.connect=h\n${line}`));
    expect(resolveConfig(loaded).warnings).toContainEqual(
      withKeywords(`${JSON.stringify(file)} … "ssl.key.password" … line 3 … ${advice}`),
    );
  });

  describe.each(['订单消费组', 'Заказы', '注文', '소비자', 'a→b', 'bu\u0308ro'])(
    'with group.id=%s',
    (group) => {
      const text = `group.membership=coordinator\nbootstrap.servers=h:9092\ngroup.id=${group}\n`;

      it('names the encoding in the error, if the file is UTF-8', async () => {
        const loaded = await load(Buffer.from(text));
        expect(() => resolveConfig(loaded)).toThrow(
          keywords('group.id: … UTF-8 … ISO-8859-1 … byte order mark'),
        );
      });

      it('reads it once the file has a byte order mark', async () => {
        const { config, warnings } = resolveConfig(await load(Buffer.from(`\ufeff${text}`)));
        expect([config['group.id'], warnings]).toEqual([group, []]);
      });
    },
  );

  it('causes no warning about quotes and comment signs in a login, nor about ISO-8859-1', async () => {
    const login = 'x.PlainLoginModule required username="é" password="a #1";';
    const loaded = await load(`group.id=g\nzookeeper.connect=h\nexternal.login=${login}`);
    expect(resolveConfig(loaded).warnings).toEqual([]);
  });

  it('shows no value in an error, because it may be a password', async () => {
    const { message } = await errorOf(load('sasl.jaas.config=SECRET\\users'));
    expect(message).not.toContain('SECRET');
  });
});

describe('A properties file that cannot be read', () => {
  it.each([
    ['does not exist', (): string => join(folder, 'no.properties'), 'does not exist'],
    ['is below another file', (): string => join(file, 'x'), 'does not exist'],
    ['is a directory', (): string => folder, 'directory'],
  ])('causes an error with its path if it %s', async (_what, pathOf, problem) => {
    await writeFile(file, 'a=1');
    const path = pathOf();
    const { message, context } = await errorOf(loadConsumerProperties(path));
    expect(context.faults).toEqual([withKeywords(problem)]);
    expect(message).toMatch(keywords(`${JSON.stringify(path)} … ${problem}`));
  });

  exceptOnWindows(() => {
    it('causes an error with its path if it is a device', async () => {
      const { message, context } = await errorOf(loadConsumerProperties('/dev/null'));
      expect(context.faults).toEqual([withKeywords('device, pipe or socket')]);
      expect(message).toMatch(keywords('/dev/null … device, pipe or socket'));
    });

    it('causes an error immediately if it is a pipe', async () => {
      const pipe = join(folder, 'pipe');
      execFileSync('mkfifo', [pipe]);
      const { message } = await withDeadline(
        errorOf(loadConsumerProperties(pipe)),
        WAIT_LIMIT_MS,
        'an error',
      );
      expect(message).toContain('device, pipe or socket');
    });
  });

  it('causes an error with a cause if the system reports another reason', async () => {
    const { message, cause } = await errorOf(loadConsumerProperties(`${folder}/a\0b`));
    expect(message).toContain('cannot read it: ');
    expect(cause).toBeDefined();
  });

  it.each([undefined, null, 5, '', {}, Buffer.from('x')])(
    'causes an error if the path is %p',
    async (path) => {
      const { message } = await errorOf(loadConsumerProperties(path as string));
      expect(message).toMatch(keywords('loadConsumerProperties: … path'));
    },
  );
});
