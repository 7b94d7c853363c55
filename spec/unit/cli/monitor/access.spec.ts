import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { AccessCheck } from '../../../../lib/cli/monitor/AccessCheck';
import { loadPassword, Password } from '../../../../lib/cli/monitor/password';
import { containing } from '../../../support/zkconsumer';

const SECRET = 'sésame: open';

const basic = (pair: string, encoding: BufferEncoding = 'utf8'): string =>
  `Basic ${Buffer.from(pair, encoding).toString('base64')}`;

async function passwordIn(content: Buffer | string): Promise<Password | null> {
  const folder = await mkdtemp(path.join(tmpdir(), 'password-'));
  try {
    await writeFile(path.join(folder, 'file'), content);
    return await loadPassword(path.join(folder, 'file'), new AbortController().signal);
  } finally {
    await rm(folder, { recursive: true });
  }
}

it.each([
  ['no line end', SECRET],
  ['empty lines', `\n${SECRET}\n\n`],
  ["the space and line end of cmd's echo", `${SECRET} \r\n`],
  ['a byte order mark', `\ufeff${SECRET}\r\n`],
  ['UTF-16', Buffer.from(`\ufeff${SECRET}\r\n`, 'utf16le')],
  ['big-endian UTF-16', Buffer.from(`\ufeff${SECRET}\r\n`, 'utf16le').swap16()],
  ['ISO-8859-1', Buffer.from(SECRET, 'latin1')],
  ['a separate accent', SECRET.normalize('NFD')],
])('reads a password file with %s', async (_, content) => {
  expect((await passwordIn(content))?.isIn(basic(`me:${SECRET}`))).toBe(true);
});

it.each([
  ['is empty', ' \r\n'],
  ['has several lines', `user\n${SECRET}\n`],
  ['contains control characters', Buffer.from(SECRET, 'utf16le')],
  ['has more than 1024 bytes', SECRET.repeat(100)],
])('refuses a password file that %s, without showing it', async (problem, content) => {
  const error: unknown = await passwordIn(content).catch((reason: unknown) => reason);
  expect(error).toMatchObject({ code: 'CONFIG_INVALID', message: containing(problem) });
  expect(String(error)).not.toContain('same');
});

it('accepts only the whole password, with any user name', () => {
  const password = new Password(SECRET, 'the source');
  const right = [
    basic(`:${SECRET}`),
    basic(`a:${SECRET}`, 'latin1'),
    basic(`a:${SECRET}`).replace('Basic', 'basic'),
  ];
  const wrong = [
    undefined,
    '',
    'Basic',
    'Basic !',
    basic('a:'),
    basic('a:sésame'),
    basic(`a:${SECRET}!`),
    SECRET,
  ];
  expect([...right, ...wrong].filter((header) => password.isIn(header))).toEqual(right);
});

describe('the check of the Host header', () => {
  const LOCAL = ['localhost', 'LOCALHOST.:80', '127.0.0.1:9308', '[::1]:9308', 'lag.example:443'];
  const ADDRESSES = ['192.0.2.7:9308', '[2001:db8::7]'];
  const OTHERS = [
    undefined,
    '',
    'other.example',
    'localhost.other.example',
    '127.0.0.1.other.example',
    'localhost:80@other.example',
  ];

  it.each([
    ['127.0.0.1', LOCAL],
    ['::1', LOCAL],
    ['0.0.0.0', [...LOCAL, ...ADDRESSES]],
  ])('accepts only the allowed hosts for a server that listens on %s', (address, allowed) => {
    const gate = new AccessCheck(address, ['lag.example'], null);
    const passes = (host: string | undefined): boolean =>
      gate.refusalOf({ method: 'GET', headers: { host } }) === null;
    expect([...LOCAL, ...ADDRESSES, ...OTHERS].filter(passes)).toEqual(allowed);
  });
});
