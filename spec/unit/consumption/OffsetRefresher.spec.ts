import { setImmediate as turn, setTimeout as delay } from 'node:timers/promises';

import type { ConnectorConfig, ConsumerRebalanceListener, KafkaStream } from '../../../lib';
import { GROUP_AUTHORIZATION_FAILED } from '../../../lib/kafka/protocol/errorCodes';
import { OFFSET_FETCH } from '../../../lib/kafka/protocol/offsetFetch';
import { until } from '../fetch/support/consumption';
import { MemberUnderTest } from '../fetch/support/MemberUnderTest';
import { clusterOf } from '../fetch/support/parts';
import { ScriptedBroker } from '../fetch/support/ScriptedBroker';
import { encodeBatch } from '../../support/records/encodeBatch';
import { waitFor } from '../../support/waitFor';
import { kafkaStoreOf } from '../offsets/support/kafkaStoreOf';
import { APIS, ScriptedCoordinator } from '../offsets/support/ScriptedCoordinator';

/** The newest version of OffsetFetch. */
const VERSIONS = { '0.10.2': 2, '2.4': 6, '2.5': 7 };

type Work = (item?: unknown) => void | Promise<void>;

/** Each runs the work for every message, until the stream is closed. */
const LOOPS = {
  'for await': async (stream: KafkaStream, work: Work) => {
    for await (const message of stream) await work(message);
  },
  forEachBatch: (stream: KafkaStream, work: Work) => stream.forEachBatch(work, { maxMessages: 1 }),
  'forEach by key': (stream: KafkaStream, work: Work) =>
    stream.forEach(work, { concurrency: 4, order: 'key' }),
  'forEach without order': (stream: KafkaStream, work: Work) =>
    stream.forEach(work, { concurrency: 4, order: 'none' }),
};
const EVERY_LOOP = Object.keys(LOOPS) as (keyof typeof LOOPS)[];

/** A member with manual commits. It has started at the stored offset 0, and received one message. */
async function sceneOn(
  kafka: keyof typeof VERSIONS,
  settings: Partial<ConnectorConfig> = {},
  loop: keyof typeof LOOPS = 'for await',
  listener: ConsumerRebalanceListener = {},
) {
  const broker = await ScriptedBroker.start({ kafka: '2.1' });
  const apis = APIS.map(
    ([key, min, max]) => [key, min, key === OFFSET_FETCH.key ? VERSIONS[kafka] : max] as const,
  );
  const coordinator = await ScriptedCoordinator.start({ apis });
  const stored = { offset: 0, errorCode: 0, isInTransaction: false };
  coordinator.stored = () => stored;
  const patient = { 'offsets.channel.socket.timeout.ms': 60_000 };
  const store = kafkaStoreOf([coordinator.endpoint], patient);
  const member = new MemberUnderTest(clusterOf([broker]), {
    settings: { 'auto.commit.enable': false, ...patient, ...settings },
    listener,
  });
  const calls = { started: 0, running: 0, work: (() => undefined) as Work };
  void LOOPS[loop](member.stream, async () => {
    calls.started += 1;
    calls.running += 1;
    await calls.work();
    calls.running -= 1;
  });
  const log = broker.log('orders', 0);
  const send = (count = 1): void => {
    const records = Array.from({ length: count }, (_, offsetDelta) => ({
      offsetDelta,
      value: Buffer.from('v'),
    }));
    log.appendRaw(log.end + count - 1, encodeBatch({ baseOffset: log.end, records }));
  };
  const receive = async (): Promise<void> => {
    send();
    await until('the message', () => calls.started === log.end);
  };
  await Promise.all([receive(), member.handover.assign({ ...member.claimOf([0]), store })]);
  /** The offsets that were written since the last call. */
  const written = (): number[] =>
    coordinator.asked
      .splice(0)
      .flatMap((text) => (text.startsWith('OffsetCommit') ? Number(text.split('=')[1]) : []));
  return {
    member,
    coordinator,
    stored,
    calls,
    send,
    receive,
    written,
    release: () => member.release().then(written),
    async rounds(count: number) {
      for (let n = 0; n < count; n += 1) await member.consumption.automaticCommits.refresher.refreshQuiet();
      return written();
    },
    async [Symbol.asyncDispose]() {
      store[Symbol.dispose]();
      for (const part of [member, coordinator, broker]) await part[Symbol.asyncDispose]();
    },
  };
}

const realNow = performance.now.bind(performance);

/** Sets the monotonic clock this far ahead of the real one. */
function passMinutes(minutes: number): void {
  jest.spyOn(performance, 'now').mockImplementation(() => realNow() + minutes * 60_000);
}

afterEach(() => jest.restoreAllMocks().useRealTimers());

describe('with manual commits, a stored offset', () => {
  it('is refreshed with its stored value in each interval without a message or commit, and on release', async () => {
    await using scene = await sceneOn('2.5');
    expect(await scene.rounds(3)).toEqual([0, 0]);
    await scene.receive();
    expect(await scene.rounds(1)).toEqual([]);
    scene.stored.offset = 1;
    expect(await scene.rounds(2)).toEqual([1]);
    scene.stored.offset = 2;
    expect(await scene.release()).toEqual([2]);
  });

  it.each([
    ['it is part of an open transaction', '2.5', { isInTransaction: true }, []],
    ['it was deleted', '2.5', { offset: -1 }, []],
    ['the broker would hide a transaction', '2.4', {}, []],
    ['a hidden transaction would have nothing to commit', '2.4', { offset: 1 }, [1]],
    ['the broker has no transactions', '0.10.2', {}, [0]],
  ] as const)('is refreshed only if that is safe: %s', async (_, kafka, stored, expected) => {
    await using scene = await sceneOn(kafka);
    Object.assign(scene.stored, stored);
    expect([await scene.rounds(2), await scene.release()]).toEqual([expected, expected]);
  });

  it('is refreshed once it has been unchanged for longer than a transaction can stay open', async () => {
    await using scene = await sceneOn('2.4');
    await scene.rounds(1);
    await scene.receive();
    passMinutes(15);
    expect(await scene.rounds(1)).toEqual([0]);
  });

  it('does not replace a commit that is requested during its refresh', async () => {
    await using scene = await sceneOn('2.5');
    const { member, coordinator } = scene;
    await scene.rounds(1);
    let committing = Promise.resolve();
    let reads = 0;
    coordinator.fate = (name) => {
      // The first read only finds out what is due.
      if (name === 'OffsetFetch' && ++reads === 2)
        committing = member.controls.commitExactly([{ ...member.at(0), nextOffset: 1 }]);
      return 'respond';
    };
    await member.consumption.automaticCommits.refresher.refreshQuiet();
    await committing;
    expect(await scene.rounds(0)).toEqual([0, 1]);
  });

  it('is not refreshed by a connector without a group until that connector has committed', async () => {
    await using scene = await sceneOn('2.5', { 'group.membership': 'none' });
    expect(await scene.rounds(2)).toEqual([]);
    await scene.member.controls.commitExactly([{ ...scene.member.at(0), nextOffset: 1 }]);
    scene.stored.offset = 1;
    expect(await scene.rounds(2)).toEqual([1, 1]);
  });

  it('that cannot be refreshed causes one warning, and does not block the release of the partition', async () => {
    await using scene = await sceneOn('2.5', { 'offsets.channel.socket.timeout.ms': 100 });
    scene.coordinator.fate = () => 'silence';
    expect([await scene.rounds(4), await scene.release()]).toEqual([[], []]);
    expect(scene.member.warnings).toEqual([expect.stringContaining('could not be renewed')]);
  });
});

describe.each(EVERY_LOOP)('offset refresh and message processing in %s', (loop) => {
  it('never overlap, no matter how long the partition was idle or the processing takes', async () => {
    await using scene = await sceneOn('2.5', {}, loop);
    scene.stored.offset = 1;
    await scene.rounds(1);
    passMinutes(20);
    let finish = (): void => undefined;
    scene.calls.work = () => new Promise((resolve) => (finish = resolve));
    await scene.receive();
    expect(await scene.rounds(2)).toEqual([]);
    passMinutes(40);
    expect(await scene.rounds(2)).toEqual([]);
    finish();
    await until('the end of the work', () => scene.calls.running === 0);
    expect(await scene.rounds(2)).toContain(1);
  });

  it('do not overlap if the partition is released while a message is still being processed', async () => {
    await using scene = await sceneOn('2.5', {}, loop);
    scene.calls.work = () => new Promise(() => undefined);
    await scene.receive();
    expect(await scene.release()).toEqual([]);
  });

  it('alternate if the partition is never idle', async () => {
    await using scene = await sceneOn('2.5', {}, loop);
    const { calls, coordinator } = scene;
    await scene.rounds(1);
    calls.work = () => delay(5);
    scene.send(20_000);
    await until('the first calls', () => calls.started > 10);
    const requests: { name: string; started: number; running: number }[] = [];
    coordinator.fate = (name) => {
      requests.push({ name, started: calls.started, running: calls.running });
      return 'respond';
    };
    passMinutes(15);
    await waitFor(async () => (await scene.rounds(1)).length > 0, { description: 'the write' });
    const write = requests.findIndex(({ name }) => name === 'OffsetCommit');
    const idle = { started: requests[write]?.started ?? 0, running: 0 };
    expect(requests.slice(write - 1, write + 1)).toEqual([
      { name: 'OffsetFetch', ...idle },
      { name: 'OffsetCommit', ...idle },
    ]);
    await until('further calls', () => calls.started > idle.started);
  });
});

it('a coordinator that does not answer a refresh holds up delivery only briefly', async () => {
  await using scene = await sceneOn('2.5', { 'offsets.channel.socket.timeout.ms': 600_000 });
  await scene.rounds(1);
  scene.coordinator.fate = (name) => (name === 'OffsetCommit' ? 'silence' : 'respond');
  void scene.rounds(1);
  await until('the write', () => scene.written().length > 0);
  await scene.receive();
  expect(scene.calls.started).toBe(2);
});

it('an offset refresh holds back delivery for up to a second while it writes, however long its read took', async () => {
  await using scene = await sceneOn('2.5', { 'offsets.channel.socket.timeout.ms': 600_000 });
  const { member, coordinator, calls } = scene;
  await scene.rounds(1);
  // Only intervals are faked, so the servers and the waits keep their real timers.
  jest.useFakeTimers({
    doNotFake: [
      'Date',
      'performance',
      'hrtime',
      'nextTick',
      'queueMicrotask',
      'setImmediate',
      'clearImmediate',
      'setTimeout',
      'clearTimeout',
    ],
  });
  let reads = 0;
  coordinator.fate = (name) => {
    // The first read only finds out what is due.
    if (name === 'OffsetFetch' && ++reads === 2) jest.advanceTimersByTime(900);
    return name === 'OffsetCommit' ? 'silence' : 'respond';
  };
  void scene.rounds(1);
  await until('the write', () => scene.written().length > 0);
  scene.send();
  await until('the waiting message', () => member.stream.queue.size === 1);
  jest.advanceTimersByTime(999);
  await turn();
  expect([member.stream.queue.partitions[0]?.isHeld, calls.started]).toEqual([true, 1]);
  jest.advanceTimersByTime(1);
  jest.useRealTimers();
  await until('the delivery', () => calls.started === 2);
});

it('failed offset refreshes are retried with increasing backoff', async () => {
  await using scene = await sceneOn('2.5');
  await scene.rounds(1);
  scene.coordinator.commitErrorCode = () => GROUP_AUTHORIZATION_FAILED;
  const tries: number[] = [];
  for (let second = 0; second < 60; second += 2) {
    passMinutes(second / 60);
    tries.push(...(await scene.rounds(1)));
  }
  expect(tries.length).toBeGreaterThan(4);
  expect(tries.length).toBeLessThan(12);
  expect(scene.member.warnings).toEqual([expect.stringContaining('could not be renewed')]);
});

describe('a refresh and the rebalance listener', () => {
  it('the listener is called after a refresh in flight has ended', async () => {
    const order: string[] = [];
    const listener = { beforeReleasingPartitions: () => void order.push('listener') };
    await using scene = await sceneOn('2.5', {}, 'for await', listener);
    await scene.rounds(1);
    const { commits } = scene.member.consumption;
    let releasing = Promise.resolve();
    scene.coordinator.fate = (name) => {
      if (name === 'OffsetCommit' && order.push('write') === 1) {
        void commits.finished().then(() => order.push('response'));
        releasing = scene.member.release();
      }
      return 'respond';
    };
    await scene.rounds(1);
    await releasing;
    expect(order.slice(0, 3)).toEqual(['write', 'response', 'listener']);
  });

  it('no refresh starts while the partition waits for the listener', async () => {
    await using scene = await sceneOn('2.5');
    const { consumption } = scene.member;
    await consumption.stop(consumption.partitions);
    let finish: (hasSucceeded: boolean) => void = () => undefined;
    consumption.start(new Promise((resolve) => (finish = resolve)));
    expect(await scene.rounds(3)).toEqual([]);
    finish(true);
    expect(await scene.rounds(3)).toContain(0);
  });
});

it('a refresh that succeeds after three failures causes no further warning', async () => {
  await using scene = await sceneOn('2.5');
  await scene.rounds(1);
  scene.coordinator.commitErrorCode = () => GROUP_AUTHORIZATION_FAILED;
  for (const minute of [1, 2, 3]) {
    passMinutes(minute);
    expect(await scene.rounds(1)).toEqual([0]);
  }
  scene.coordinator.commitErrorCode = () => 0;
  passMinutes(4);
  expect(await scene.rounds(1)).toEqual([0]);
  expect(scene.member.warnings).toEqual([expect.stringContaining('stored offsets could not be renewed')]);
});
