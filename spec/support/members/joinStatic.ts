import { LocalMember } from './LocalMember';

/** Starts a static member that reads `orders`. The value of `protocol` is also used as the group id. */
export function joinStatic(
  servers: string,
  protocol: 'classic' | 'consumer',
  instanceId: string,
): Promise<LocalMember> {
  return LocalMember.start({
    zookeeperConnect: servers, // any address: coordinator groups do not use it
    group: protocol,
    topics: { orders: 1 },
    properties: {
      'bootstrap.servers': servers,
      'group.membership': 'coordinator',
      'group.protocol': protocol,
      'group.instance.id': instanceId,
      ...(protocol === 'classic' && { 'session.timeout.ms': 300_000, 'heartbeat.interval.ms': 200 }),
    },
  });
}
