import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { FLAWLESS } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import { HEARTBEAT, LATEST, SHORT_SESSIONS, useKafka4 } from '../support/ConsumerScene';
import { goneFrom } from '../support/CoordinatedScene';

const STATIC = { properties: { 'group.instance.id': 'one' } };

describe.each(KAFKA_4)('on Kafka %s, a static member with the consumer protocol', (kafka) => {
  const newScene = useKafka4(kafka);

  it('gets its partitions back after a restart, and nothing else moves', async () => {
    await using scene = await newScene();
    const { group } = scene;
    const [other, first] = [await scene.join(), await scene.join(STATIC)];
    await group.settle();
    const [owned, events] = [first.owned, other.eventsOf('rebalance:started').length];
    await group.leave(first);
    expect(scene.heartbeatsOf(first).at(-1)).toMatchObject({ memberEpoch: -2, instanceId: 'one' });
    expect(await scene.listedBy(other)).toBe(2);
    const second = await scene.join(STATIC);
    expect([second.owned, second.logged.warnings]).toEqual([owned, []]);
    expect(await group.flaws()).toEqual(FLAWLESS);
    expect(other.eventsOf('rebalance:started')).toHaveLength(events);
  });

  it('reads other topics after a restart', async () => {
    await using scene = await newScene({ load: false, properties: LATEST });
    await scene.group.leave(await scene.join(STATIC));
    const topic = await scene.addTopic(2);
    const second = await scene.join({ ...STATIC, topics: { [topic]: 1 } });
    expect([second.owned, second.logged.warnings]).toEqual([[`${topic}/0`, `${topic}/1`], []]);
  });

  it('is not locked out by itself when the response to its join is lost', async () => {
    await using scene = await newScene();
    const member = scene.prepare(STATIC);
    const join = scene.tap.hold(HEARTBEAT, member.consumerId);
    const starting = member.start();
    await join.arrived;
    scene.tap.proxy.cut();
    await scene.group.settle(await starting);
    // A member that waits for the end of a session says so.
    expect(member.logged.warnings).not.toContainEqual(withKeywords('predecessor'));
  });

  it('is not locked out by itself when its epoch is fenced', async () => {
    await using scene = await newScene();
    const member = await scene.join(STATIC);
    scene.rewrite(member, HEARTBEAT, (response, changed) =>
      changed === 0 ? { ...response, memberEpoch: 1_000 } : undefined,
    );
    await scene.untilLost(member);
    await scene.group.settle();
    expect(member.logged.warnings).not.toContainEqual(withKeywords('predecessor'));
  });

  it('ends with an error when a classic member takes its instance id', async () => {
    await using scene = await newScene({ load: false });
    await scene.join();
    const member = await scene.join(STATIC);
    await scene.join({ properties: { ...STATIC.properties, 'group.protocol': 'classic' } });
    await member.connector.closed;
    expect(member.eventsOf('connector:closed')).toMatchObject([
      { error: { message: withKeywords('FENCED_INSTANCE_ID … unique') } },
    ]);
    expect((await scene.describe()).members).toHaveLength(2);
  });

  it('gives its partitions up for good while none of its streams is read', async () => {
    await using scene = await newScene();
    const silent = await scene.join({
      consume: false,
      properties: { ...STATIC.properties, 'max.poll.interval.ms': 2_000 },
    });
    await scene.group.until('the leave', () => scene.heartbeatsOf(silent).at(-1)?.memberEpoch === -1);
    await scene.group.settle(await scene.join());
    silent.consume();
    await scene.group.settle();
    expect(await scene.group.flaws()).toEqual(FLAWLESS);
  });
});

describe.each(KAFKA_4)(
  'on Kafka %s with short sessions, a static member with the consumer protocol',
  (kafka) => {
    const newScene = useKafka4(kafka, SHORT_SESSIONS);

    it('waits for the session of a predecessor that has crashed, and then for its partitions', async () => {
      await using scene = await newScene();
      const { group } = scene;
      const crashing = await group.joinProcess(STATIC);
      await group.settle();
      await group.kill(crashing);
      const member = scene.prepare(STATIC);
      scene.delayAssignment(member);
      await member.start();
      expect(member.owned).toHaveLength(4);
      expect(member.logged.warnings).toEqual([withKeywords('cannot join yet … 4000 ms … predecessor')]);
      expect(await group.flaws()).toEqual(FLAWLESS);
    });

    it('reads on while a second process with its instance id is refused', async () => {
      await using scene = await newScene();
      const first = await scene.join(STATIC);
      await expect(scene.join(STATIC)).rejects.toMatchObject({
        code: 'BROKER_ERROR',
        message: withKeywords('UNRELEASED_INSTANCE_ID … group.instance.id … unique'),
      });
      await scene.group.settle(first);
      expect([await scene.group.flaws(), goneFrom(first, 'released'), scene.lost]).toEqual([
        FLAWLESS,
        [],
        [],
      ]);
    });
  },
);
