import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { CONFIG_TABLE } from '../../lib/config/configTable';
import { configurationMarkdown } from '../tools/docs/configurationMarkdown';

describe('docs/reference/configuration.md', () => {
  it('is up to date (otherwise run "npm run docs")', () => {
    const file = readFileSync(join(__dirname, '../../docs/reference/configuration.md'), 'utf8');
    expect(file).toBe(configurationMarkdown());
  });

  it.each(Object.keys(CONFIG_TABLE))('has a section for %s', (name) => {
    expect(configurationMarkdown()).toContain(`\n### \`${name}\`\n`);
  });
});
