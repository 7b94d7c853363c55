import { readFileSync } from 'node:fs';
import path from 'node:path';

import { blocksOf } from '../support/pageCode';

describe('the contributing page', () => {
  it('shows an exact copy of the example spec', () => {
    const spec = readFileSync(path.join(__dirname, '../integration/example.spec.ts'), 'utf8');
    expect(blocksOf('internals/contributing.md', 'Writing a spec')).toEqual([spec]);
  });
});
