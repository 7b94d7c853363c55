// "Work on several messages of a window at once" in docs/guide/processing.md.
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { compileFunction } from 'node:vm';

import { forEachWindow, type Message, type WindowWork } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { blocksOf } from '../../support/pageCode';
import { replaced } from '../../support/sinkService';

const [EXAMPLE = ''] = blocksOf('guide/processing.md', 'Work on several messages of a window at once');
const OFFSETS = Array.from({ length: 50 }, (_, offset) => offset);

it("the guide's window works on ten messages at once, and stores all in order", async () => {
  await using cluster = await startCluster();
  await using group = await TestGroup.on(cluster, { partitions: 1 });
  cluster.produce(group.topic, OFFSETS.map(String));
  const member = await group.join({ consume: false, properties: { 'max.poll.records': 7 } });
  const calls = { running: 0, most: 0 };
  async function lookUp({ offset }: Message): Promise<number> {
    calls.most = Math.max(calls.most, (calls.running += 1));
    await group.until('ten calls at once', () => calls.most >= 10);
    await sleep(offset % 3);
    calls.running -= 1;
    return offset;
  }
  const stored: number[] = [];
  const insert = (rows: number[]): unknown => stored.push(...rows);
  const body = `${replaced(EXAMPLE, /^import .*$/m, '')}; return save;`;
  const create = compileFunction(body, ['Readable', 'lookUp', 'insert']);
  const save = create.call(null, Readable, lookUp, insert) as WindowWork;

  await forEachWindow(member.stream(), save, { until: 'end' });

  expect({ stored, most: calls.most }).toEqual({ stored: OFFSETS, most: 10 });
});
