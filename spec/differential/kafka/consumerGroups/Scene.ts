import { waitFor } from '../../../support/waitFor';
import { withoutIndices } from '../../Comparison';
import type { Fields } from '../definitions/messageDefinition';
import type { Part } from '../definitions/PartReader';
import { sortedEntries } from '../records/sortedEntries';
import { coordinatorOf } from '../scripts/coordinator';
import type { Stage } from '../Stage';
import { TOPIC } from './topics';

const LIMIT_MS = 60_000;

/** Arrays that real brokers build from hash tables, with the field to sort them by. */
const ORDERLESS = [
  ['assignment.topicPartitions', 'topicId'],
  ['groups[].members', 'memberId'],
  ['groups[].members[].assignment.topicPartitions', 'topicId'],
  ['groups[].members[].targetAssignment.topicPartitions', 'topicId'],
  ['results[].configs', 'name'],
] as const;

/** The requests about one group, which go to its coordinator. None of them may wait for another one. */
export class Scene {
  readonly stage: Stage;
  readonly group: string;
  readonly coordinator: number;

  private constructor(stage: Stage, group: string, coordinator: number) {
    this.stage = stage;
    this.group = group;
    this.coordinator = coordinator;
  }

  static async open(stage: Stage, group: string): Promise<Scene> {
    return new Scene(stage, group, await coordinatorOf(stage, group));
  }

  get otherBroker(): number {
    return this.coordinator === 1 ? 2 : 1;
  }

  request(
    api: string,
    version: number,
    note: string,
    fields: Fields,
    broker = this.coordinator,
  ): Promise<Fields> {
    const arrange = (parts: readonly Part[]): readonly Part[] =>
      ORDERLESS.reduce<readonly Part[]>(
        (before, [array, by]) => sortedEntries(before, array, by),
        parts.map((part) => this.stage.names.translate(withoutWording(part))),
      );
    return this.stage.request(broker, api, version, fields, { note: `${this.group}, ${note}`, arrange });
  }

  /** Sends a request without recording the response. */
  look(api: string, version: number, fields: Fields): Promise<Fields> {
    return this.stage.look(this.coordinator, api, version, fields);
  }

  describe(note: string): Promise<Fields> {
    return this.request('ConsumerGroupDescribe', 1, note, { groupIds: [this.group] });
  }

  commit(note: string, version: number, memberId: string, epoch: number): Promise<Fields> {
    return this.request('OffsetCommit', version, note, {
      groupId: this.group,
      memberId,
      generationIdOrMemberEpoch: epoch,
      topics: [{ name: TOPIC, partitions: [{ partitionIndex: 4, committedOffset: 10 + epoch }] }],
    });
  }

  fetchOffsets(note: string, memberId: string | null, memberEpoch: number): Promise<Fields> {
    const topics = [{ name: TOPIC, partitionIndexes: [4] }];
    return this.request('OffsetFetch', 9, note, {
      groups: [{ groupId: this.group, memberId, memberEpoch, topics }],
    });
  }

  async until(description: string, condition: () => Promise<boolean>): Promise<void> {
    await waitFor(condition, { description, timeoutMs: LIMIT_MS, intervalMs: 50 });
  }

  untilGone(memberId: string): Promise<void> {
    return this.until(`the removal of ${memberId}`, async () => {
      const described = await this.look('ConsumerGroupDescribe', 1, { groupIds: [this.group] });
      return !JSON.stringify(described).includes(`"memberId":"${memberId}"`);
    });
  }
}

/** Embedded brokers explain errors in their own words. Whether there is an explanation is still compared. */
function withoutWording(part: Part): Part {
  const field = withoutIndices(part.field);
  if (field.endsWith('errorMessage'))
    return { field: `${part.field} (in other words)`, bytes: Buffer.alloc(0) };
  if (!field.endsWith('errorMessage.size')) return part;
  const hasText = !['00', '01', '0000', 'ffff'].includes(part.bytes.toString('hex'));
  return hasText ? { ...part, bytes: Buffer.from('<some>') } : part;
}
