// Groups with Java consumers in which all members list only cooperative-sticky, on real brokers.
import { LATEST, useTappedBroker } from '../../real/support/coordinators';
import { FLAWLESS } from '../../support/group/TestGroup';
import { comeAndGo } from '../support/comeAndGo';
import { isFull } from '../../support/isFull';
import { java, ours } from '../support/stickyClients';

const ASSIGNOR = 'cooperative-sticky';

describe.each(isFull() ? ['3.9.1', '4.4.0'] : ['4.4.0'])(
  'a cooperative group with Java on Kafka %s',
  (kafka) => {
    useTappedBroker(kafka);

    it('moves the fewest partitions and interrupts no others, led by Java and then by our member', async () => {
      expect(await comeAndGo(ASSIGNOR, java(kafka, ASSIGNOR), ours(ASSIGNOR))).toEqual(FLAWLESS);
    });

    if (!isFull()) return;

    it('moves the fewest partitions and interrupts no others, led by our member and then by Java', async () => {
      expect(await comeAndGo(ASSIGNOR, ours(ASSIGNOR, LATEST), java(kafka, ASSIGNOR))).toEqual(FLAWLESS);
    });
  },
);
