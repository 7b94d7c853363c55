// "Wait out an outage" in docs/guide/processing.md.
import type { Message } from '../../../../lib';
import { blocksOf, run } from '../../../support/pageCode';
import { feed } from '../support/parts';
import { recordingParts } from '../support/recordingParts';
import { pass, useStoppedClock } from '../support/stoppedClock';

const [EXAMPLE = ''] = blocksOf('guide/processing.md', 'Wait out an outage');
const OUTAGE = new Error('connection refused');
const PAST_ANY_DELAY_MS = 60_000;

useStoppedClock();

it("the guide's loop outlasts a long outage, and sets only a bad message aside, without retrying it", async () => {
  const { stream, a } = recordingParts();
  const database = { isUp: false, refusals: 0, tried: [] as number[] };
  const dead: number[] = [];
  feed(a, 3);
  const running = run(EXAMPLE, {
    stream,
    isOutage: (error: unknown) => error === OUTAGE,
    dead: { send: ({ offset }: Message) => dead.push(offset) },
    store({ offset }: Message) {
      if (!database.isUp) {
        database.refusals += 1;
        throw OUTAGE;
      }
      database.tried.push(offset);
      if (offset === 1) throw new Error('a bad row');
    },
  });

  for (let delays = 0; delays < 200; delays += 1) await pass(PAST_ANY_DELAY_MS);
  expect([database.refusals, dead, a.finishedOffset]).toEqual([201, [], 0]);

  database.isUp = true;
  await pass(PAST_ANY_DELAY_MS);
  expect([database.tried, dead, a.finishedOffset]).toEqual([[0, 1, 2], [1], 3]);
  stream.close();
  await running;
});
