import { CONFIG_TABLE } from '../../../lib/config/configTable';
import { readSettingValue } from '../../../lib/config/settingValue';
import { withKeywords } from '../../support/keywords';

const SERVERS = CONFIG_TABLE['bootstrap.servers'];

describe('An array for a list of servers', () => {
  it('is joined with commas', () => {
    expect(readSettingValue(SERVERS, ['a:1', '[::1]:2'])).toEqual({ value: 'a:1,[::1]:2' });
  });

  it.each([
    [[], 'it is empty'],
    [['a:1', 'b'], 'has no port'],
    [['a:1', 2], 'not all its items are strings'],
    [['user:secret@a:1'], 'got an array (hidden)'],
  ])('is refused if it is %j', (given, why) => {
    expect(readSettingValue(SERVERS, given)).toEqual({ problem: withKeywords(why) });
  });

  it('is refused by a setting that takes a plain string', () => {
    expect(readSettingValue(CONFIG_TABLE['client.rack'], ['a'])).toEqual({
      problem: withKeywords('not a string'),
    });
  });
});
