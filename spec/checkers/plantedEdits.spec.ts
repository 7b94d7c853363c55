/** CI plants only a few of the defects, so this spec notices when a change in lib/ leaves one of the others behind. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { edited } from '../support/Edit';
import { tierOf } from '../tools/runner/tiers';
import { DEFECTS } from '../tools/schedules/command/defects';
import { PLANTED_BUGS } from './support/plantedBugs';

const ROOT = path.resolve(__dirname, '../..');
const read = (file: string): string => readFileSync(path.join(ROOT, file), 'utf8');

/** The seeds that find the planted defects, and the spec that shows it. */
const SCHEDULES = [
  'integration/schedules.spec.ts',
  'integration/schedules.moreSeeds.ci.spec.ts',
  'checkers/schedules.plantedDefects.spec.ts',
];

const PLANTED = [...DEFECTS, ...PLANTED_BUGS.map(({ fault, edits }) => ({ name: fault, edits }))];

describe('the planted defects', () => {
  it.each(PLANTED)('replace a text that occurs exactly once in the code: $name', ({ edits }) => {
    const texts = new Map<string, string>();
    for (const edit of edits) texts.set(edit.file, edited(texts.get(edit.file) ?? read(edit.file), edit));
    for (const [file, text] of texts) expect(text).not.toBe(read(file));
  });

  it('are searched for by specs that CI runs', () => {
    expect(SCHEDULES.filter((file) => !existsSync(path.join(ROOT, 'spec', file)))).toEqual([]);
    expect(SCHEDULES.filter((file) => tierOf(file) === 'release')).toEqual([]);
  });
});
