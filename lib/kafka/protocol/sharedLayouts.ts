import { field, type Fields, struct } from './encoding/struct';
import { array, int32, nullableString, string } from './encoding/types';

/** The value of the "authorized operations" fields in a response if the client did not request that information. */
export const UNKNOWN_OPERATIONS = -0x8000_0000;

/** Returns the layout of a list of topics, each with a name and a list of partitions that have the given fields. */
export function topicsWith<F extends Fields>(partition: F) {
  return array(struct({ name: field(string), partitions: field(array(struct(partition))) }));
}

/** The layout of a partition's current leader, which a broker reports when it is not the leader itself. */
export const leaderIdAndEpoch = struct({
  leaderId: field(int32, { fallback: -1 }),
  leaderEpoch: field(int32, { fallback: -1 }),
});

/** The layout of a broker's address, which a response includes for each new partition leader that it reports. */
export const nodeEndpoint = struct({
  nodeId: field(int32),
  host: field(string),
  port: field(int32),
  rack: field(nullableString),
});
