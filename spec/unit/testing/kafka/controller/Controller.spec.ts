import { TestBrokers } from '../support/TestBrokers';

const soon = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

function written(assignment: Readonly<Record<string, number[]>>): string {
  return JSON.stringify({ version: 1, partitions: assignment });
}

describe('a topic that another client creates in ZooKeeper', () => {
  it('gets leaders and state nodes, byte-for-byte like real ones', async () => {
    await using brokers = await TestBrokers.start({ generation: '0.8', brokers: 2 });
    brokers.session.create('/config/topics/t', '{"version":1,"config":{"max.message.bytes":"77"}}');
    brokers.session.create('/brokers/topics/t', written({ 1: [2, 1], 0: [1, 2] }));
    await soon();
    const states = [0, 1].map((partition) => brokers.node(`/brokers/topics/t/partitions/${partition}/state`));
    expect(states).toEqual([
      '{"controller_epoch":1,"leader":1,"version":1,"leader_epoch":0,"isr":[1,2]}',
      '{"controller_epoch":1,"leader":2,"version":1,"leader_epoch":0,"isr":[2,1]}',
    ]);
    const topic = brokers.kafka.topics.get('t');
    expect(topic?.partitions.map(({ leader, replicas }) => ({ leader, replicas }))).toEqual([
      { leader: 1, replicas: [1, 2] },
      { leader: 2, replicas: [2, 1] },
    ]);
    expect(topic?.partitions[0]?.log.options.maxMessageBytes).toBe(77);
  });

  it('gets an id in 3.9, and keeps an existing one', async () => {
    await using brokers = await TestBrokers.start();
    brokers.session.create('/brokers/topics/old', written({ 0: [1] }));
    const topic_id = Buffer.from('00112233445566778899aabbccddeeff', 'hex').toString('base64url');
    brokers.session.create(
      '/brokers/topics/new',
      JSON.stringify({ partitions: { 0: [1] }, topic_id, version: 3 }),
    );
    await soon();
    const given = brokers.kafka.topics.get('old')?.topicId ?? '';
    expect(brokers.node('/brokers/topics/old')).toBe(
      `{"partitions":{"0":[1]},"topic_id":"${given}",` +
        '"adding_replicas":{},"removing_replicas":{},"version":3}',
    );
    expect(brokers.kafka.topics.get('new')?.topicId).toBe(topic_id);
    expect(given).not.toBe(topic_id);
  });

  it('gets leaders for new partitions, while the others do not change', async () => {
    await using brokers = await TestBrokers.start({ generation: '0.8', brokers: 2 });
    brokers.kafka.createTopic('t', [[1]]);
    const log = brokers.kafka.topics.get('t')?.partitions[0]?.log;
    brokers.session.set('/brokers/topics/t', written({ 0: [1], 1: [2], 2: [1] }));
    await soon();
    expect(brokers.kafka.topics.get('t')?.partitions.map(({ leader }) => leader)).toEqual([1, 2, 1]);
    expect(brokers.kafka.topics.get('t')?.partitions[0]?.log).toBe(log);
  });

  it('does not exist until its node is valid', async () => {
    await using brokers = await TestBrokers.start();
    brokers.session.create('/brokers/topics/t', 'not JSON');
    await soon();
    expect(brokers.kafka.topics.has('t')).toBe(false);
    brokers.session.set('/brokers/topics/t', written({ 0: [1] }));
    await soon();
    expect(brokers.kafka.topics.get('t')?.partitions[0]?.leader).toBe(1);
  });

  it('changes its configuration with its node', async () => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.createTopic('t', [[1]]);
    brokers.session.set('/config/topics/t', '{"version":1,"config":{"max.message.bytes":"500"}}');
    await soon();
    expect(brokers.kafka.topics.get('t')?.partitions[0]?.log.options.maxMessageBytes).toBe(500);
  });

  it('waits for a broker if none of its replicas is alive', async () => {
    await using brokers = await TestBrokers.start({ brokers: 2 });
    await brokers.kafka.stopBroker(2);
    brokers.session.create('/brokers/topics/t', written({ 0: [2] }));
    await soon();
    expect(brokers.kafka.topics.get('t')?.partitions[0]?.leader).toBe(-1);
    expect(brokers.state('t')).toBeNull();
    await brokers.kafka.startBroker(2);
    expect(brokers.state('t')).toMatchObject({ leader: 2, leader_epoch: 0, isr: [2] });
  });
});

describe('a broker that stops', () => {
  it('is replaced by the next in-sync replica, and has to become in sync again', async () => {
    await using brokers = await TestBrokers.start({ generation: '0.9', brokers: 3 });
    brokers.kafka.createTopic('t', [[3, 2, 1]]);
    await brokers.kafka.stopBroker(3);
    expect(brokers.state('t')).toMatchObject({ leader: 2, leader_epoch: 1, isr: [2, 1] });
    await brokers.kafka.startBroker(3);
    expect(brokers.state('t')).toMatchObject({ leader: 2, leader_epoch: 1, isr: [2, 1, 3] });
  });

  it('stops being a follower, in a new epoch', async () => {
    await using brokers = await TestBrokers.start({ brokers: 2 });
    brokers.kafka.createTopic('t', [[1, 2]]);
    await brokers.kafka.stopBroker(2);
    expect(brokers.state('t')).toMatchObject({ leader: 1, leader_epoch: 1, isr: [1] });
  });

  it.each([
    ['0.9', []],
    ['3.9', [2]],
  ] as const)(
    'leaves a partition without a leader: Kafka %s writes %j as the in-sync replicas',
    async (generation, isr) => {
      await using brokers = await TestBrokers.start({ generation, brokers: 2 });
      brokers.kafka.createTopic('t', [[2]]);
      await brokers.kafka.stopBroker(2);
      expect(brokers.state('t')).toMatchObject({ leader: -1, leader_epoch: 1, isr });
      await brokers.kafka.startBroker(2);
      expect(brokers.state('t')).toMatchObject({ leader: 2, leader_epoch: 2, isr: [2] });
    },
  );

  it.each([
    ['true', { leader: 1, leader_epoch: 3, isr: [1] }],
    ['false', { leader: -1, leader_epoch: 2, isr: [2] }],
  ])(
    'leaves only a replica that is not in sync, which leads if unclean election is %s',
    async (isAllowed, expected) => {
      await using brokers = await TestBrokers.start({ brokers: 3 });
      brokers.kafka.createTopic('t', [[2, 1]], { 'unclean.leader.election.enable': isAllowed });
      await brokers.kafka.stopBroker(1);
      await brokers.kafka.stopBroker(2);
      await brokers.kafka.startBroker(1);
      expect(brokers.state('t')).toMatchObject(expected);
    },
  );

  it('keeps its data', async () => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.createTopic('t', [[1]]);
    const log = brokers.kafka.topics.get('t')?.partitions[0]?.log;
    await brokers.kafka.stopBroker(1);
    await brokers.kafka.startBroker(1);
    expect(brokers.kafka.topics.get('t')?.partitions[0]?.log).toBe(log);
    expect(brokers.state('t')).toMatchObject({ leader: 1, leader_epoch: 0 });
  });
});

describe('a controller that stops', () => {
  it('is replaced by another broker, which increments the epoch', async () => {
    await using brokers = await TestBrokers.start({ generation: '0.8', brokers: 2 });
    expect(brokers.kafka.controllerId).toBe(1);
    await brokers.kafka.stopBroker(1);
    expect(brokers.kafka.controllerId).toBe(2);
    expect(brokers.node('/controller')).toMatch(/^{"version":1,"brokerid":2,"timestamp":"\d+"}$/);
    expect(brokers.node('/controller_epoch')).toBe('2');
    brokers.kafka.createTopic('t', [[2]]);
    expect(brokers.state('t')).toMatchObject({ controller_epoch: 2, leader: 2 });
  });

  it('can be replaced by deleting its node', async () => {
    await using brokers = await TestBrokers.start({ brokers: 2 });
    brokers.session.delete('/controller');
    await soon();
    expect(brokers.node('/controller')).toContain('"brokerid":1');
    expect(brokers.node('/controller_epoch')).toBe('2');
  });

  it('registers again after its session has expired, and has lost the partitions that it led', async () => {
    await using brokers = await TestBrokers.start({ brokers: 2 });
    brokers.kafka.createTopic('t', [[1, 2]]);
    const before = brokers.kafka.sessionId(1);
    brokers.zookeeper.expireSession(before);
    await soon();
    expect(brokers.kafka.sessionId(1)).not.toBe(before);
    expect(brokers.kafka.controllerId).toBe(2);
    expect(brokers.kafka.liveBrokers.map(({ id }) => id)).toEqual([1, 2]);
    expect(brokers.state('t')).toMatchObject({ leader: 2, isr: [2, 1] });
  });

  it('loses the partitions that it led if only its session expires, like any other broker', async () => {
    await using brokers = await TestBrokers.start({ brokers: 2 });
    brokers.kafka.createTopic('by-controller', [[1, 2]]);
    brokers.kafka.createTopic('by-other', [[2, 1]]);
    await soon();
    brokers.zookeeper.expireSession(brokers.kafka.sessionId(1));
    expect(brokers.kafka.controllerId).toBe(2);
    expect(brokers.state('by-controller')).toMatchObject({ leader: 2, leader_epoch: 1, isr: [2, 1] });
    brokers.zookeeper.expireSession(brokers.kafka.sessionId(2));
    expect(brokers.kafka.controllerId).toBe(1);
    expect(brokers.state('by-controller')).toMatchObject({ leader: 1, isr: [1, 2] });
    expect(brokers.state('by-other')).toMatchObject({ leader: 1, isr: [1, 2] });
  });

  it('accepts a new topic immediately if it is the only broker', async () => {
    await using brokers = await TestBrokers.start();
    await soon();
    brokers.zookeeper.expireSession(brokers.kafka.sessionId(1));
    brokers.kafka.createTopic('t', [[1]]);
    expect(brokers.state('t')).toMatchObject({ leader: 1 });
  });

  it('is elected again if it was the only broker', async () => {
    await using brokers = await TestBrokers.start();
    brokers.kafka.createTopic('t', [[1]]);
    brokers.zookeeper.expireSession(brokers.kafka.sessionId(1));
    await soon();
    expect(brokers.kafka.controllerId).toBe(1);
    expect(brokers.node('/controller_epoch')).toBe('2');
    expect(brokers.state('t')).toMatchObject({ leader: 1 });
    expect(brokers.node('/brokers/ids/1')).not.toBeNull();
  });
});

describe('a topic whose nodes cannot be written', () => {
  it('does not delay other topics or the controls, and is reported', async () => {
    await using brokers = await TestBrokers.start({ generation: '1.1' });
    await soon();
    brokers.session.create('/brokers/topics/bad', written({ 0: [1] }), { ephemeral: true });
    brokers.session.create('/brokers/topics/later', written({ 0: [1] }));
    brokers.kafka.createTopic('t', [[1]]);
    expect(brokers.state('later')).toMatchObject({ leader: 1 });
    expect(brokers.state('t')).toMatchObject({ leader: 1 });
    expect(brokers.internalErrors.splice(0)).toMatchObject([{ code: 'NO_CHILDREN_FOR_EPHEMERALS' }]);
  });

  it('does not prevent a new broker from leading other topics', async () => {
    await using brokers = await TestBrokers.start({ generation: '1.1', brokers: 2 });
    await brokers.kafka.stopBroker(2);
    brokers.session.create('/brokers/topics/bad', written({ 0: [2] }), { ephemeral: true });
    brokers.kafka.createTopic('t', [[2]]);
    await brokers.kafka.startBroker(2);
    expect(brokers.state('t')).toMatchObject({ leader: 2 });
    expect(brokers.internalErrors.splice(0)).toMatchObject([{ code: 'NO_CHILDREN_FOR_EPHEMERALS' }]);
  });
});

describe('leaders that are moved', () => {
  it('have a new epoch', async () => {
    await using brokers = await TestBrokers.start({ brokers: 2 });
    brokers.kafka.createTopic('t', [[1, 2]]);
    brokers.kafka.moveLeader('t', 0, 2);
    expect(brokers.state('t')).toMatchObject({ leader: 2, leader_epoch: 1, isr: [1, 2] });
  });

  it('must be in-sync replicas', async () => {
    await using brokers = await TestBrokers.start({ brokers: 3 });
    brokers.kafka.createTopic('t', [[1, 2]]);
    await brokers.kafka.stopBroker(2);
    for (const id of [2, 3, 4]) {
      expect(() => brokers.kafka.moveLeader('t', 0, id)).toThrow(
        `Broker ${id} cannot lead partition 0 of topic t. In-sync replicas: 1`,
      );
    }
    expect(() => brokers.kafka.moveLeader('t', 1, 1)).toThrow('Unknown partition 1 of topic t');
  });

  it('return to the preferred replicas when a tool requests it', async () => {
    await using brokers = await TestBrokers.start({ brokers: 2 });
    brokers.kafka.createTopic('t', [[1, 2]]);
    brokers.kafka.moveLeader('t', 0, 2);
    const partitions = [
      { topic: 't', partition: 0 },
      { topic: 'none', partition: 0 },
    ];
    brokers.session.create('/admin/preferred_replica_election', JSON.stringify({ version: 1, partitions }));
    await soon();
    expect(brokers.state('t')).toMatchObject({ leader: 1, leader_epoch: 2 });
    expect(brokers.node('/admin/preferred_replica_election')).toBeNull();
  });
});
