// From group.protocol=classic to consumer and back, one member at a time and under load, on real brokers.
import { cluster, LATEST, useBrokers } from '../../real/support/coordinators';
import { joinJava } from '../../support/clients/joinJava';
import { LOADED } from '../../support/group/loadedGroup';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import {
  CONSUMER,
  CONSUMER_RELEASES,
  fallbacksIn,
  protocolOf,
  untilStable,
} from '../support/consumerProtocol';
import { java, ours, type Join, type StickyAssignor } from '../support/stickyClients';

/** An instance of an application, before and after the change. */
type Instance = Readonly<Record<'classic' | 'consumer', Join>>;

/** With `LATEST`, a partition whose offset is lost in the change would skip messages. */
function ourInstance(strategies: string): Instance {
  return { classic: ours(strategies, LATEST), consumer: ours(strategies, { ...LATEST, ...CONSUMER }) };
}

function javaInstance(kafka: string, assignor?: StickyAssignor): Instance {
  return { classic: java(kafka, assignor), consumer: (group) => joinJava(group, kafka, CONSUMER) };
}

describe.each(CONSUMER_RELEASES)('a rolling change of the group protocol on Kafka %s', (kafka) => {
  useBrokers(kafka);

  it.each([
    {
      kind: 'an eager group that our member converts',
      instances: [ourInstance('range'), javaInstance(kafka), ourInstance('range')],
    },
    {
      kind: 'a cooperative group with one eager member that Java converts',
      instances: [
        javaInstance(kafka, 'cooperative-sticky'),
        ourInstance('cooperative-sticky'),
        ourInstance('cooperative-sticky,range'),
        javaInstance(kafka, 'cooperative-sticky'),
      ],
    },
  ])('loses and repeats nothing in $kind, also on the way back', async ({ instances }) => {
    await using group = await TestGroup.on(cluster, { ...LOADED, partitions: 12 });
    const running = await Promise.all(
      instances.map(async (instance, n) => {
        const name = `instance${n}`;
        return { instance, name, member: await instance.classic(group, name) };
      }),
    );
    await group.settle();
    await group.countFromNow();

    /** The successor does not wait for the group to settle. Resolves with the protocol of the group. */
    const restart = async (one: (typeof running)[number], protocol: keyof Instance): Promise<unknown> => {
      await group.leave(one.member);
      one.member = await one.instance[protocol](group, `${one.name}-${group.members.length}`);
      await group.settle();
      // A classic member that is still in an older epoch would lose its partitions when the group converts back.
      await untilStable(group);
      return protocolOf(group);
    };
    expect(await protocolOf(group)).toBe('classic');
    for (const one of running) expect(await restart(one, 'consumer')).toBe('consumer');
    for (const one of running.toReversed())
      expect(await restart(one, 'classic')).toBe(one === running[0] ? 'classic' : 'consumer');

    expect(await group.flaws()).toEqual(FLAWLESS);
    expect(fallbacksIn(group)).toEqual([]);
  });
});
