import { spawn } from 'node:child_process';
import { once } from 'node:events';

import { ROOT } from './support/commands';

describe('the npm scripts', () => {
  it('leave no process behind when npm is ended', async () => {
    const npm = spawn('npm', ['run', 'demo'], { cwd: ROOT, stdio: ['ignore', 'pipe', 'pipe'] });
    let output = '';
    for (const stream of [npm.stdout, npm.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => (output += text));
    }
    while (!output.includes('member-a joins')) await once(npm.stdout, 'data');
    npm.kill('SIGTERM');
    // This comes when all processes that can write to these pipes have ended.
    await once(npm, 'close');
    expect(output).toContain('Interrupted');
  });
});
