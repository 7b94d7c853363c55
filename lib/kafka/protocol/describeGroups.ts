import type { ByteReader, KafkaRequest } from './wire';

const DESCRIBE_GROUPS_API_KEY = 15;
/** Three strings and two byte arrays, each with its length. */
const MIN_MEMBER_BYTES = 14;
/** An error, four strings and the number of members. */
const MIN_GROUP_BYTES = 14;

interface DescribedMember {
  readonly memberId: string;
  readonly clientId: string;
  readonly host: string;
  /** Its subscription. Like the assignment, it is empty unless the group is stable. */
  readonly metadata: Buffer;
  readonly assignment: Buffer;
}

export interface DescribedGroup {
  readonly errorCode: number;
  readonly group: string;
  /** `Dead` for an unknown group, and for one that uses the protocol of KIP-848. */
  readonly state: string;
  /** `consumer`; empty if the group only stores offsets. */
  readonly protocolType: string;
  readonly assignor: string;
  readonly members: readonly DescribedMember[];
}

/** Asks a coordinator for the members of its groups. All coordinators support version 0. */
export function describeGroupsRequest(groups: readonly string[]): KafkaRequest<readonly DescribedGroup[]> {
  return {
    apiKey: DESCRIBE_GROUPS_API_KEY,
    apiVersion: 0,
    name: 'DescribeGroups v0',
    write(writer) {
      writer.int32(groups.length);
      for (const group of groups) writer.string(group);
    },
    read: (reader) => reader.array(MIN_GROUP_BYTES, readGroup),
  };
}

/** The same for one group. */
export function describeGroupRequest(group: string): KafkaRequest<DescribedGroup> {
  return {
    ...describeGroupsRequest([group]),
    read(reader) {
      reader.int32(); // one group
      return readGroup(reader);
    },
  };
}

function readGroup(reader: ByteReader): DescribedGroup {
  return {
    errorCode: reader.int16(),
    group: reader.string(),
    state: reader.string(),
    protocolType: reader.string(),
    assignor: reader.string(),
    members: reader.array(MIN_MEMBER_BYTES, () => ({
      memberId: reader.string(),
      clientId: reader.nullableString() ?? '',
      host: reader.string(),
      metadata: reader.bytes(),
      assignment: reader.bytes(),
    })),
  };
}
