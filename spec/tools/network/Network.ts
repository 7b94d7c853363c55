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
 * Hosts in network namespaces, none of which has a route out. The bridge between them and its rules are in one more
 * namespace, the switch. Faults drop packets there, so the sender learns nothing.
 */
export class Network {
  readonly #name: string;

  /** @param name - the prefix of the namespaces, unique on this machine */
  constructor(name: string) {
    this.#name = name;
  }

  namespaceOf(host: Host | 'switch'): string {
    return `${this.#name}-${host}`;
  }

  /** The namespaces last until this process ends. */
  create(): void {
    // A shell outside the terminal's reach waits for that. A second Ctrl-C would kill the commands of an exit handler.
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

  /** The host still sends, but no TCP packet reaches it. */
  deafen(host: Host): void {
    this.#drop('postrouting', `oifname ${host} meta l4proto tcp`);
  }

  /** Like pulling the host's cable. */
  unplug(host: Host): void {
    this.#drop('prerouting', `iifname ${host}`);
    this.#drop('postrouting', `oifname ${host}`);
  }

  /** Like a firewall between the host and these others. */
  separate(host: Host, others: readonly Host[]): void {
    this.#drop('forward', `iifname ${host} oifname { ${others.join()} } meta l4proto tcp`);
    this.#drop('forward', `oifname ${host} iifname { ${others.join()} } meta l4proto tcp`);
  }

  /** Ends all faults, and returns the number of packets that they have dropped. */
  heal(): number {
    const counters = [...this.#nft('list ruleset').matchAll(/counter packets (\d+)/g)];
    this.#nft('flush ruleset');
    return counters.reduce((sum, [, packets]) => sum + Number(packets), 0);
  }

  /** During the work, connections from the host to these others fail at once. */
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
