import { setTimeout as sleep } from 'node:timers/promises';

import { ClassicSession } from '../../../lib/group/coordinator/classic/ClassicSession';
import { useCluster } from '../../support/cluster/useCluster';
import { FLAWLESS } from '../../support/group/TestGroup';
import { newGroup, reach, tapFor, ZOOKEEPER_PROPERTIES } from '../support/migration';

const POLL_LIMIT_MS = 3_000;

useCluster({ kafka: '3.9.1', zookeeperProperties: ZOOKEEPER_PROPERTIES });

it('max.poll.interval.ms does not run while createMessageStreams waits for the end of a pause', async () => {
  await using group = await newGroup({ partitions: 2 });
  const tap = await tapFor(group);
  await group.settle(await group.join({ zookeeperConnect: tap.connectString }));
  const hold = await reach({ way: 'switch', phase: 'switching', store: 'zookeeper' }, group, tap);
  const late = group.prepare({ properties: { 'max.poll.interval.ms': POLL_LIMIT_MS } });
  const starting = late.start();
  await sleep(2 * POLL_LIMIT_MS);
  hold.release();
  await starting;
  await group.untilPhase('coordinator');
  await group.settle();
  expect(late.logged.warnings.filter((text) => text.includes('max.poll.interval.ms'))).toEqual([]);
  expect(await group.end()).toEqual(FLAWLESS);
});

it('a member that reaches the coordinator only after the group has gone back does not join there', async () => {
  await using group = await newGroup({ store: 'kafka', partitions: 2 });
  const first = await group.join();
  await group.switch();
  await group.leave(first);
  const late = group.prepare();
  const joining = new Promise((resolve) => {
    const slow = jest.spyOn(ClassicSession.prototype, 'request');
    slow.mockImplementation(function (this: ClassicSession, ...request) {
      slow.mockRestore();
      const response = group.back(late).then(() => this.request(...request));
      resolve(response);
      return response;
    });
  });
  const starting = late.start();
  await expect(joining).rejects.toThrow('the phase of the migration has changed');
  await starting;
  await group.settle();
  expect(await group.end()).toEqual(FLAWLESS);
});
