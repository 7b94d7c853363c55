/** The result of a leader election: whether the previous leader was lost, and whether a new leader was elected. */
export interface Election {
  readonly hasLostLeader: boolean;
  readonly hasNewLeader: boolean;
}

/** Tracks whether a majority of the ZooKeeper servers is running, and which server is the leader. */
export class Quorum {
  /** The number of servers in the ensemble, including stopped servers. */
  readonly size: number;
  #leader: number | null = null;
  #followers = 0;

  constructor(size: number) {
    this.size = size;
  }

  /** The server number of the leader, or null while no majority of the servers is running. */
  get leader(): number | null {
    return this.#leader;
  }

  /** How many servers are following the leader. */
  get followers(): number {
    return this.#followers;
  }

  /**
   * Keeps the current leader if possible, and otherwise elects a new leader if there is a quorum.
   * @param running - the server numbers of the running servers
   */
  elect(running: readonly number[]): Election {
    const before = this.#leader;
    const hasMajority = running.length * 2 > this.size;
    const isKept = before !== null && hasMajority && running.includes(before);
    // ZooKeeper elects the server with the newest data, and breaks ties by the highest server number. All embedded
    // servers have the same data, so the highest number always wins.
    if (!isKept) this.#leader = hasMajority ? Math.max(...running) : null;
    this.#followers = this.#leader === null ? 0 : running.length - 1;
    return { hasLostLeader: before !== null && !isKept, hasNewLeader: this.#leader !== null && !isKept };
  }
}
