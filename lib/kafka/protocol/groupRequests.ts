import type { ByteReader, ByteWriter, KafkaRequest } from './wire';

/*
 * The requests of a member whose group the brokers coordinate. The versions that this client skips only add fields that it does
 * not need.
 */

/** 0 is for Kafka 0.9, 1 for 0.10.1, 2 and 4 for 0.11 and 2.2, 5 for 2.3 (static members), 9 for 3.2 (skipped assignments). */
export type JoinGroupVersion = 0 | 1 | 2 | 4 | 5 | 9;
/** Since version 3 (Kafka 2.3), this and the next request name a static member. */
export type SyncGroupVersion = 0 | 1 | 3;
export type HeartbeatVersion = 0 | 1 | 3;
export type LeaveGroupVersion = 0 | 1;

export const JOIN_GROUP_API_KEY = 11;
export const HEARTBEAT_API_KEY = 12;
export const LEAVE_GROUP_API_KEY = 13;
export const SYNC_GROUP_API_KEY = 14;

/** Groups of other types, such as those of Kafka Connect, reject consumers. */
const PROTOCOL_TYPE = 'consumer';
/** Member id and metadata, each with its length, or null. */
const MIN_MEMBER_BYTES = 6;
const MIN_COMPACT_MEMBER_BYTES = 4;

/** A member of a group, as the coordinator knows it. */
export interface MemberIdentity {
  readonly group: string;
  /** Empty before the coordinator has assigned one. */
  readonly memberId: string;
  /** `group.instance.id`; null for a dynamic member. */
  readonly instanceId: string | null;
}

/** A member in one generation of its group. */
export interface GenerationIdentity extends MemberIdentity {
  readonly generationId: number;
}

export interface JoinGroupParameters extends MemberIdentity {
  readonly sessionTimeoutMs: number;
  /** How long the coordinator waits for the other members. Version 0 uses the session timeout. */
  readonly rebalanceTimeoutMs: number;
  /** Assignors by name, the preferred one first, each with the member's subscription. */
  readonly protocols: readonly { readonly name: string; readonly metadata: Buffer }[];
}

export interface JoinedMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly metadata: Buffer;
}

export interface JoinGroupResponse {
  readonly errorCode: number;
  readonly generationId: number;
  /** The assignor that all members support. Empty if the brokers assign. */
  readonly protocolName: string;
  /** Member id of the leader. Empty if the brokers assign. */
  readonly leaderId: string;
  /** The leader must not assign: everyone keeps their partitions (a static leader that restarted). */
  readonly skipAssignment: boolean;
  readonly memberId: string;
  /** Only the leader gets the members. */
  readonly members: readonly JoinedMember[];
}

/** Joins a group. The coordinator responds when all members have joined, or the rebalance timeout has passed. */
export function joinGroupRequest(
  version: JoinGroupVersion,
  parameters: JoinGroupParameters,
): KafkaRequest<JoinGroupResponse> {
  return {
    apiKey: JOIN_GROUP_API_KEY,
    apiVersion: version,
    name: `JoinGroup v${version}`,
    write: (writer) =>
      version === 9 ? writeFlexibleJoin(writer, parameters) : writeJoin(writer, version, parameters),
    read: (reader) => (version === 9 ? readFlexibleJoin(reader) : readJoin(reader, version)),
  };
}

/** Sends the leader's assignment, or none, and gets this member's part of it once the leader has sent it. */
export function syncGroupRequest(
  version: SyncGroupVersion,
  member: GenerationIdentity,
  assignments: ReadonlyMap<string, Buffer>,
): KafkaRequest<{ readonly errorCode: number; readonly assignment: Buffer }> {
  return {
    apiKey: SYNC_GROUP_API_KEY,
    apiVersion: version,
    name: `SyncGroup v${version}`,
    write(writer) {
      writeGeneration(writer, version, member);
      writer.int32(assignments.size);
      for (const [memberId, assignment] of assignments) {
        writer.string(memberId);
        writer.bytes(assignment);
      }
    },
    read(reader) {
      if (version > 0) reader.int32(); // throttle time
      return { errorCode: reader.int16(), assignment: reader.bytes() };
    },
  };
}

export function heartbeatRequest(
  version: HeartbeatVersion,
  member: GenerationIdentity,
): KafkaRequest<{ readonly errorCode: number }> {
  return {
    apiKey: HEARTBEAT_API_KEY,
    apiVersion: version,
    name: `Heartbeat v${version}`,
    write: (writer) => writeGeneration(writer, version, member),
    read: (reader) => readErrorCode(reader, version),
  };
}

/** Tells the coordinator to give this member's partitions to the others now, instead of after the session timeout. */
export function leaveGroupRequest(
  version: LeaveGroupVersion,
  { group, memberId }: MemberIdentity,
): KafkaRequest<{ readonly errorCode: number }> {
  return {
    apiKey: LEAVE_GROUP_API_KEY,
    apiVersion: version,
    name: `LeaveGroup v${version}`,
    write(writer) {
      writer.string(group);
      writer.string(memberId);
    },
    read: (reader) => readErrorCode(reader, version),
  };
}

function writeGeneration(
  writer: ByteWriter,
  version: SyncGroupVersion | HeartbeatVersion,
  { group, generationId, memberId, instanceId }: GenerationIdentity,
): void {
  writer.string(group);
  writer.int32(generationId);
  writer.string(memberId);
  if (version === 3) writer.nullableString(instanceId);
}

function readErrorCode(reader: ByteReader, version: number): { readonly errorCode: number } {
  if (version > 0) reader.int32(); // throttle time
  return { errorCode: reader.int16() };
}

function writeJoin(writer: ByteWriter, version: JoinGroupVersion, parameters: JoinGroupParameters): void {
  writer.string(parameters.group);
  writer.int32(parameters.sessionTimeoutMs);
  if (version > 0) writer.int32(parameters.rebalanceTimeoutMs);
  writer.string(parameters.memberId);
  if (version === 5) writer.nullableString(parameters.instanceId);
  writer.string(PROTOCOL_TYPE);
  writer.int32(parameters.protocols.length);
  for (const { name, metadata } of parameters.protocols) {
    writer.string(name);
    writer.bytes(metadata);
  }
}

function readJoin(reader: ByteReader, version: JoinGroupVersion): JoinGroupResponse {
  if (version >= 2) reader.int32(); // throttle time
  return {
    errorCode: reader.int16(),
    generationId: reader.int32(),
    protocolName: reader.string(),
    leaderId: reader.string(),
    skipAssignment: false,
    memberId: reader.string(),
    members: reader.array(MIN_MEMBER_BYTES, () => ({
      memberId: reader.string(),
      instanceId: version === 5 ? reader.nullableString() : null,
      metadata: reader.bytes(),
    })),
  };
}

function writeFlexibleJoin(writer: ByteWriter, parameters: JoinGroupParameters): void {
  writer.noTags(); // of the request's header
  writer.compactString(parameters.group);
  writer.int32(parameters.sessionTimeoutMs);
  writer.int32(parameters.rebalanceTimeoutMs);
  writer.compactString(parameters.memberId);
  writer.compactString(parameters.instanceId);
  writer.compactString(PROTOCOL_TYPE);
  writer.uvarint(parameters.protocols.length + 1);
  for (const { name, metadata } of parameters.protocols) {
    writer.compactString(name);
    writer.compactBytes(metadata);
    writer.noTags();
  }
  writer.compactString(null); // reason
  writer.noTags();
}

function readFlexibleJoin(reader: ByteReader): JoinGroupResponse {
  reader.skipTags(); // of the response's header
  reader.int32(); // throttle time
  const errorCode = reader.int16();
  const generationId = reader.int32();
  reader.compactString(); // protocol type
  const response = {
    errorCode,
    generationId,
    protocolName: reader.compactString(),
    leaderId: reader.compactString(),
    skipAssignment: reader.int8() !== 0,
    memberId: reader.compactString(),
    members: reader.compactArray(MIN_COMPACT_MEMBER_BYTES, () => readFlexibleMember(reader)),
  };
  reader.skipTags();
  return response;
}

function readFlexibleMember(reader: ByteReader): JoinedMember {
  const memberId = reader.compactString();
  const instanceId = reader.compactString();
  const member = {
    memberId,
    instanceId: instanceId === '' ? null : instanceId,
    metadata: reader.compactBytes(),
  };
  reader.skipTags();
  return member;
}
