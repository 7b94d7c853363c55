import { withhold } from '../../../../../../lib/group/coordinator/classic/sticky/withhold';
import { memberOf } from '../../../../../support/stickyRounds';

const AT = { topic: 't', partition: 0 };
const FREE = { topic: 't', partition: 1 };
const PLAN = new Map([
  ['taker', [AT, FREE]],
  ['other', []],
]);

const claiming = (id: string, generation: number) => memberOf(id, ['t'], { t: [0] }, generation);
const idle = (id: string) => memberOf(id, ['t'], {}, 9);

describe('withhold', () => {
  it.each([
    ['in a higher generation', [claiming('taker', 5), claiming('other', 6)]],
    ['in the same generation', [claiming('taker', 5), claiming('other', 5)]],
    ['like the taker in an unknown generation', [claiming('taker', -1), claiming('other', -1)]],
    ['alone, in an old generation', [idle('taker'), claiming('other', 1)]],
    ['alone, in an unknown generation', [idle('taker'), claiming('other', -1)]],
    ['without subscribing to its topic', [idle('taker'), memberOf('other', [], { t: [0] })]],
  ])('holds back a partition that another member claims %s', (_, members) => {
    const expected = new Map([
      ['taker', [FREE]],
      ['other', []],
    ]);

    expect(withhold(PLAN, members)).toEqual(expected);
    expect(withhold(PLAN, members.toReversed())).toEqual(expected);
  });

  it.each([
    ['nobody claims', [idle('taker'), idle('other')]],
    ['only the taker claims', [claiming('taker', -1), idle('other')]],
    ['the taker claims twice', [memberOf('taker', ['t'], { t: [0, 0] }), idle('other')]],
    [
      'two others claim in an older generation',
      [claiming('other', 5), claiming('third', 5), claiming('taker', 6)],
    ],
  ])('gives out a partition that %s', (_, members) => {
    expect(withhold(PLAN, members)).toEqual(PLAN);
    expect(withhold(PLAN, members.toReversed())).toEqual(PLAN);
  });
});
