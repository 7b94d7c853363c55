import { compareSides } from './compareSides';
import { RELEASES } from './releases';
import { SCRIPTS } from './scripts';

describe.each(RELEASES)('embedded brokers of $generation and real brokers of Kafka $kafka', (release) => {
  compareSides(release, SCRIPTS);
});
