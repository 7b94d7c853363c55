import { measure } from '../../tools/deploys/measure';

const MEMBERS = 30;
/** With three partitions each. Reading every registration for two plans would add 60. */
const MAX_REQUESTS_PER_MEMBER = 45;

// The clock is simulated, so the counts are the same on a busy machine.
it.each(['eager', 'cooperative'] as const)(
  'a join or leave in a large %s group costs each member few ZooKeeper requests',
  async (protocol) => {
    const { join, leave } = await measure({ protocol, members: MEMBERS, partitions: 3 * MEMBERS });
    for (const requests of [join, leave]) {
      // Each member must at least read the list of members and its own registration.
      expect(requests).toBeGreaterThan(2 * MEMBERS);
      expect(requests).toBeLessThanOrEqual(MAX_REQUESTS_PER_MEMBER * MEMBERS);
    }
  },
);
