import { runCell } from '../tools/matrix/runCell';
import { redReasons } from '../tools/matrix/verdict';

// Real servers: this spec tests the releases themselves.

/** Releases that no other spec in this folder uses. */
const RELEASES = ['0.11.0.3', '1.1.1', '2.8.2-zookeeper-3.6.4'];

describe('the version matrix', () => {
  it.each(RELEASES)(
    'passes on Kafka %s: every message of each codec in order, and correct offsets, through rebalances, a restart, an expired session and a crash',
    async (release) => {
      const steps: string[] = [];
      const cell = await runCell(release, (step) => steps.push(step));
      expect({ reasons: redReasons(cell), steps }).toEqual({ reasons: [], steps });
    },
  );
});
