import type { KafkaRequest } from './wire';

const DESCRIBE_GROUPS_API_KEY = 15;
/** Three strings and two byte arrays, each with its length. */
const LEAST_MEMBER_BYTES = 14;

interface DescribedMember {
  readonly memberId: string;
  /** Its subscription. Like the assignment, it is empty unless the group is stable. */
  readonly metadata: Buffer;
  readonly assignment: Buffer;
}

export interface DescribedGroup {
  readonly errorCode: number;
  readonly isStable: boolean;
  readonly members: readonly DescribedMember[];
}

/** Asks the coordinator for the members of one group. All coordinators support version 0. */
export function describeGroupRequest(group: string): KafkaRequest<DescribedGroup> {
  return {
    apiKey: DESCRIBE_GROUPS_API_KEY,
    apiVersion: 0,
    name: 'DescribeGroups v0',
    write(writer) {
      writer.int32(1);
      writer.string(group);
    },
    read(reader) {
      reader.int32(); // one group
      const errorCode = reader.int16();
      reader.string(); // its id
      const isStable = reader.string() === 'Stable';
      reader.string(); // protocol type
      reader.string(); // assignor
      const members = reader.array(LEAST_MEMBER_BYTES, () => {
        const memberId = reader.string();
        reader.string(); // client id
        reader.string(); // host
        return { memberId, metadata: reader.bytes(), assignment: reader.bytes() };
      });
      return { errorCode, isStable, members };
    },
  };
}
