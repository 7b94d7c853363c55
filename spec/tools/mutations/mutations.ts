import { ASSIGNMENT_MUTATIONS } from './assignmentMutations';
import { CLUSTER_MUTATIONS } from './clusterMutations';
import { CONSUMER_PROTOCOL_MUTATIONS } from './consumerProtocolMutations';
import { CONSUMPTION_MUTATIONS } from './consumptionMutations';
import { COOPERATIVE_MUTATIONS } from './cooperativeMutations';
import { COORDINATOR_MUTATIONS } from './coordinatorMutations';
import { FOR_EACH_MUTATIONS } from './forEachMutations';
import { LOGIN_MUTATIONS } from './loginMutations';
import type { Mutation } from './mutation';
import { OWNERSHIP_MUTATIONS } from './ownershipMutations';
import { REBALANCE_MUTATIONS } from './rebalanceMutations';
import { SESSION_MUTATIONS } from './sessionMutations';

/** All mutations. Each is a fault in lib/, with the test that must catch it. */
export const MUTATIONS: readonly Mutation[] = [
  ...REBALANCE_MUTATIONS,
  ...CONSUMPTION_MUTATIONS,
  ...OWNERSHIP_MUTATIONS,
  ...ASSIGNMENT_MUTATIONS,
  ...SESSION_MUTATIONS,
  ...COORDINATOR_MUTATIONS,
  ...COOPERATIVE_MUTATIONS,
  ...CONSUMER_PROTOCOL_MUTATIONS,
  ...FOR_EACH_MUTATIONS,
  ...CLUSTER_MUTATIONS,
  ...LOGIN_MUTATIONS,
];
