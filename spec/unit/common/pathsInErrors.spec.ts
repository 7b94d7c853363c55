import { join } from 'node:path';

import { loadOffsets } from '../../../lib/admin';
import { loadPassword } from '../../../lib/cli/monitor/password';
import { errorText } from '../../../lib/common/errorText';
import { loadConsumerProperties } from '../../../lib/config/loadConsumerProperties';
import { resolve, resolveTls } from '../config/support/securitySettings';

const DEEP_FILE = join(__dirname, 'deep'.repeat(30), 'staging.pem');
const PROVIDER = {
  'config.providers': 'file',
  'config.providers.file.class': 'org.apache.kafka.common.config.provider.FileConfigProvider',
};

describe.each<[string, (file: string) => unknown]>([
  ['a properties file', loadConsumerProperties],
  ['an offsets file', loadOffsets],
  ['a password file', (file) => loadPassword(file, new AbortController().signal)],
  ['a trust store', (file) => resolveTls({ 'ssl.truststore.location': file })],
  ["a placeholder's file", (file) => resolve({ ...PROVIDER, 'group.id': `\${file:${file}:group}` })],
])('an error about %s', (_what, read) => {
  const errorFor = (file: string): Promise<string> =>
    Promise.resolve(file)
      .then(read)
      .then(() => 'no error', errorText);

  it('has its whole path', async () => {
    expect(await errorFor(DEEP_FILE)).toContain(JSON.stringify(DEEP_FILE).slice(1, -1));
  });

  it.each([20, 100])('does not repeat %i lines that were passed instead of the path', async (lines) => {
    const text = await errorFor(`${'a.b=c\n'.repeat(lines)}hush`);
    expect(text).toMatch(/\d+ characters/);
    expect(text).not.toContain('hush');
  });
});
