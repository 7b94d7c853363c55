import { checkScene } from '../tools/schedules/check/sceneRules';
import { situationsOf } from '../tools/schedules/check/situations';
import { scheduleOf } from '../tools/schedules/plan/scheduleOf';
import { CASES, historyOf, read, SET, type Step } from './history/scenes';

it.each(Object.entries(CASES))('the checker of scenes judges %s', (_, [steps, ...broken]) => {
  expect(Array.from(checkScene(historyOf(steps)), ({ rule }) => rule)).toEqual(broken);
});

it('a situation counts only once a member has read after it', () => {
  const reached = (steps: Step[]): string[] =>
    Object.entries(situationsOf(historyOf(steps))).flatMap(([name, count]) => (count > 0 ? name : []));
  expect(reached(SET)).toEqual([]);
  expect(reached([...SET, read('B', 1)])).toEqual(['an offset that an operator has reset']);
});

it.each([10, 40, 2000])(
  'a fifth of the first %i seeds have members without any setting but their names',
  (length) => {
    const plain = Array.from({ length }, (_, n) => scheduleOf(n + 1, 'embedded')).filter(({ members }) =>
      members.every(({ settings }) => Object.keys(settings).join() === 'group.id,consumer.id,client.id'),
    );
    expect(plain).toHaveLength(length / 5);
  },
);
