import { execFileSync, spawn } from 'node:child_process';

export const ZOOKEEPERS = ['zookeeper1', 'zookeeper2', 'zookeeper3'] as const;
export const BROKERS = ['broker1', 'broker2', 'broker3'] as const;
const HOSTS = [...ZOOKEEPERS, ...BROKERS, 'member1', 'member2', 'member3'] as const;
export type Host = (typeof HOSTS)[number];

const SUBNET = '10.77.0';

export const addressOf = (host: Host): string => `${SUBNET}.${HOSTS.indexOf(host) + 1}`;

function ip(args: readonly string[], lines: readonly string[] = []): string {
  return execFileSync('ip', args, {
    input: lines.join('\n'),
    encoding: 'utf8',
    stdio: 'pipe',
    timeout: 60_000,
  });
}

/**
 * A network of hosts, each in its own network namespace with no route to the outside. One more namespace, the switch,
 * holds the bridge between them and its firewall rules. Faults drop packets in the switch, so the sender gets no error.
 */
export class Network {
  readonly #name: string;

  /** @param name - the prefix for the names of the network namespaces. It must be unique on this machine. */
  constructor(name: string) {
    this.#name = name;
  }

  namespaceOf(host: Host | 'switch'): string {
    return `${this.#name}-${host}`;
  }

  /** Creates the namespaces. They are deleted when this process ends. */
  create(): void {
    // A detached shell deletes the namespaces when this process exits and so closes the shell's stdin. An exit handler
    // would be unreliable, because a second Ctrl-C would kill the handler's `ip` commands.
    const names = (['switch', ...HOSTS] as const).map((host) => this.namespaceOf(host));
    spawn('/bin/sh', ['-c', 'read line; for name; do ip netns delete "$name"; done', 'sh', ...names], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    }).unref();

    this.#add('switch');
    this.#configure('switch', ['link add br0 up type bridge', `address add ${SUBNET}.254/24 dev br0`]);
    for (const host of HOSTS) {
      this.#add(host);
      this.#configure('switch', [
        `link add ${host} type veth peer name eth0 netns ${this.namespaceOf(host)}`,
        `link set ${host} master br0 up`,
      ]);
      this.#configure(host, [`address add ${addressOf(host)}/24 dev eth0`, 'link set eth0 up']);
    }
  }

  /** Drops all TCP packets to the host. Its outgoing packets still pass. */
  deafen(host: Host): void {
    this.#drop('postrouting', `oifname ${host} meta l4proto tcp`);
  }

  /** Drops all packets to and from the host, as if its cable were pulled. */
  unplug(host: Host): void {
    this.#drop('prerouting', `iifname ${host}`);
    this.#drop('postrouting', `oifname ${host}`);
  }

  /** Drops the TCP packets between `host` and the hosts in `others`, in both directions, as a firewall would. */
  separate(host: Host, others: readonly Host[]): void {
    this.#drop('forward', `iifname ${host} oifname { ${others.join()} } meta l4proto tcp`);
    this.#drop('forward', `oifname ${host} iifname { ${others.join()} } meta l4proto tcp`);
  }

  /** Removes all firewall rules that drop packets, and returns the number of packets that they have dropped. */
  heal(): number {
    const counters = [...this.#nft('list ruleset').matchAll(/counter packets (\d+)/g)];
    this.#nft('flush ruleset');
    return counters.reduce((sum, [, packets]) => sum + Number(packets), 0);
  }

  /** Runs `work` while `host` has no route to `others`, so that its attempts to connect to those hosts fail at once. */
  async withoutRoutes(host: Host, others: readonly Host[], work: () => Promise<void>): Promise<void> {
    const change = (verb: string): void =>
      this.#configure(
        host,
        others.map((other) => `route ${verb} unreachable ${addressOf(other)}`),
      );
    change('add');
    await work().finally(() => change('delete'));
  }

  #add(host: Host | 'switch'): void {
    ip(['netns', 'add', this.namespaceOf(host)]);
    this.#configure(host, ['link set lo up']);
  }

  #configure(host: Host | 'switch', commands: readonly string[]): void {
    ip(['-netns', this.namespaceOf(host), '-batch', '-'], commands);
  }

  #drop(hook: 'prerouting' | 'forward' | 'postrouting', match: string): void {
    this.#nft(
      `table bridge faults { chain ${hook} { type filter hook ${hook} priority 0; ${match} counter drop; }; }`,
    );
  }

  #nft(command: string): string {
    return ip(['netns', 'exec', this.namespaceOf('switch'), 'nft', command]);
  }
}
