/** The default addresses of `npm run cluster:embedded`, which the README and first-messages.md connect to. */
export const LOCAL_ZOOKEEPER = '127.0.0.1:2181/kafka';
export const LOCAL_BROKER = '127.0.0.1:9092';

/** Specs pass these arguments to that command, because a developer's own Kafka may have the default ports. */
export const FREE_PORTS = ['--zookeeper-port', '0', '--broker-port', '0'];

export interface Addresses {
  readonly zookeeperConnect: string;
  readonly bootstrapServers: string;
}

/** The addresses in the output of `npm run cluster:embedded`. */
export function addressesIn(output: string): Addresses {
  const [, zookeeperConnect, bootstrapServers] =
    /^zookeeper\.connect: (.+)\nbootstrap\.servers: (.+)$/m.exec(output) ?? [];
  if (!zookeeperConnect || !bootstrapServers) throw new Error(`The cluster printed no addresses:\n${output}`);
  return { zookeeperConnect, bootstrapServers };
}

/** Replaces the default addresses in a program, so that a spec never connects to a developer's own Kafka. */
export function withAddresses(code: string, { zookeeperConnect, bootstrapServers }: Addresses): string {
  return code.replaceAll(LOCAL_ZOOKEEPER, zookeeperConnect).replaceAll(LOCAL_BROKER, bootstrapServers);
}
