import type { ConnectorConfig } from '../../../lib/config/ConnectorConfig';
import { OFFSET_FETCH } from '../../../lib/kafka/protocol/offsetFetch';
import { MemberUnderTest, Reader } from '../fetch/support/MemberUnderTest';
import { clusterOf } from '../fetch/support/parts';
import { ScriptedBroker } from '../fetch/support/ScriptedBroker';
import { encodeBatch } from '../../support/records/encodeBatch';
import { kafkaStoreOf } from '../offsets/support/kafkaStoreOf';
import { APIS, ScriptedCoordinator } from '../offsets/support/ScriptedCoordinator';

/** The newest version of OffsetFetch. */
const VERSIONS = { '0.10.2': 2, '2.4': 6, '2.5': 7 };

/** A member with manual commits. It has started at the stored offset 0, and received one message. */
async function sceneOn(kafka: keyof typeof VERSIONS, settings: Partial<ConnectorConfig> = {}) {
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
  });
  const reader = new Reader(member.stream);
  const receive = async (): Promise<void> => {
    const log = broker.log('orders', 0);
    log.appendRaw(
      log.end,
      encodeBatch({ baseOffset: log.end, records: [{ offsetDelta: 0, value: Buffer.from('v') }] }),
    );
    await reader.until(log.end);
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
    receive,
    release: () => member.release().then(written),
    async rounds(count: number) {
      for (let n = 0; n < count; n += 1) await member.consumption.automaticCommits.renewals.renewQuiet();
      return written();
    },
    async [Symbol.asyncDispose]() {
      store[Symbol.dispose]();
      for (const part of [member, coordinator, broker]) await part[Symbol.asyncDispose]();
    },
  };
}

afterEach(() => jest.restoreAllMocks());

describe('with manual commits, a stored offset', () => {
  it('is renewed as the store has it, in each round without a message or commit, and at the release', async () => {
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
  ] as const)('is renewed only if that is safe: %s', async (_, kafka, stored, expected) => {
    await using scene = await sceneOn(kafka);
    Object.assign(scene.stored, stored);
    expect([await scene.rounds(2), await scene.release()]).toEqual([expected, expected]);
  });

  it('is renewed once it has outlasted any transaction', async () => {
    await using scene = await sceneOn('2.4');
    await scene.rounds(1);
    await scene.receive();
    const now = performance.now.bind(performance);
    jest.spyOn(performance, 'now').mockImplementation(() => now() + 15 * 60_000);
    expect(await scene.rounds(1)).toEqual([0]);
  });

  it('does not replace a commit that is requested during its renewal', async () => {
    await using scene = await sceneOn('2.5');
    const { member, coordinator } = scene;
    await scene.rounds(1);
    let committing = Promise.resolve();
    coordinator.fate = (name) => {
      if (name === 'OffsetFetch')
        committing = member.positions.commitExactly([{ ...member.at(0), nextOffset: 1 }]);
      return 'respond';
    };
    await member.consumption.automaticCommits.renewals.renewQuiet();
    await committing;
    expect(await scene.rounds(0)).toEqual([0, 1]);
  });

  it('is left alone by a connector without a group, until that commits', async () => {
    await using scene = await sceneOn('2.5', { 'group.membership': 'none' });
    expect(await scene.rounds(2)).toEqual([]);
    await scene.member.positions.commitExactly([{ ...scene.member.at(0), nextOffset: 1 }]);
    scene.stored.offset = 1;
    expect(await scene.rounds(2)).toEqual([1, 1]);
  });

  it('that cannot be renewed causes one warning, and does not keep the partition', async () => {
    await using scene = await sceneOn('2.5', { 'offsets.channel.socket.timeout.ms': 100 });
    scene.coordinator.fate = () => 'silence';
    expect([await scene.rounds(4), await scene.release()]).toEqual([[], []]);
    expect(scene.member.warnings).toEqual([expect.stringContaining('could not be renewed')]);
  });
});
