import { DEFAULT_SEEDS } from '../../schedules/command/readOptions';
import { scheduleOf } from '../../schedules/plan/scheduleOf';

const schedules = Array.from({ length: DEFAULT_SEEDS.embedded }, (_, n) => scheduleOf(n + 1, 'embedded'));
const rangeOf = (numbers: number[]): number[] => [Math.min(...numbers), Math.max(...numbers)];
const kindsOf = (values: unknown[]): number => new Set(values).size;

describe('the schedules that the tests play', () => {
  it('have 3 to 8 members, 2 to 4 topics and 10 to 30 faults', () => {
    expect(rangeOf(schedules.map(({ members }) => members.length))).toEqual([3, 8]);
    expect(rangeOf(schedules.map(({ topics }) => Object.keys(topics).length))).toEqual([2, 4]);
    expect(rangeOf(schedules.map(({ faults }) => faults.length))).toEqual([10, 30]);
  });

  it.each([
    ['zookeeper', { stores: 3, releases: 6 }],
    ['coordinator', { stores: 1, releases: 5 }],
  ])('have every kind of fault and member in %s groups', (membership, expected) => {
    const own = schedules.filter(({ group }) => group.membership === membership);
    const members = own.flatMap((schedule) => schedule.members);
    expect({
      faults: kindsOf(own.flatMap(({ faults }) => faults.map(({ kind }) => kind))),
      stores: kindsOf(own.map(({ group }) => group.store)),
      releases: kindsOf(own.map(({ kafka }) => kafka)),
      loops: kindsOf(members.map(({ loop }) => loop)),
      subscriptions: kindsOf(members.map(({ subscription }) => subscription)),
      assignors: kindsOf(members.map(({ settings }) => settings['partition.assignment.strategy'])),
    }).toEqual({ faults: 16, loops: 4, subscriptions: 3, assignors: 2, ...expected });
  });
});
