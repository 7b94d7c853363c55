import { javaCommand, nodeCommand, type Command } from '../commands';
import { bootstrapServersOf } from '../surroundings';
import { isInZookeeper, TIMING, usesConsumerProtocol, type GroupName } from './plan';
import { zookeeperOf, type Stage } from './stages';

const NEVER_MS = 3_600_000;
const COOPERATIVE_STICKY = {
  'partition.assignment.strategy': 'org.apache.kafka.clients.consumer.CooperativeStickyAssignor',
  'heartbeat.interval.ms': TIMING.heartbeatMs,
  'session.timeout.ms': TIMING.sessionMs,
};

/** Returns the command line of a child process that runs all members of the group `name`. */
export function groupCommand(name: GroupName, { cluster, javaClasspath }: Stage): Command {
  const common = { 'group.id': `bench-${name}`, 'fetch.max.wait.ms': TIMING.fetchWaitMs };
  if (isInZookeeper(name)) {
    return nodeCommand('connectorGroup', {
      ...common,
      'zookeeper.connect': zookeeperOf(cluster)?.zookeeperConnect,
      'rebalance.protocol': name === 'zookeeper-eager' ? 'eager' : 'cooperative',
      // Turn off periodic commits, which would be counted among the ZooKeeper writes that a rebalance causes.
      'auto.commit.interval.ms': NEVER_MS,
    });
  }
  const settings = {
    ...common,
    'bootstrap.servers': bootstrapServersOf(cluster),
    ...(usesConsumerProtocol(name) ? { 'group.protocol': 'consumer' } : COOPERATIVE_STICKY),
  };
  return name.startsWith('java')
    ? javaCommand(javaClasspath, 'Group', Object.entries(settings).flat())
    : nodeCommand('connectorGroup', { ...settings, 'group.membership': 'coordinator' });
}
