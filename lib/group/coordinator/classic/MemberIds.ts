/**
 * The id that the coordinator has given a member of a classic group, and the earlier ids that the coordinator may still
 * know. An empty string means that there is no such id.
 */
export class MemberIds {
  #current = '';
  #former = '';
  /**
   * An id that the coordinator has rejected as unknown. A LeaveGroup is still to be sent for this id, in case the
   * rejection was wrong and the coordinator still counts the id as a member.
   */
  #refused = '';

  /**
   * The member id. It is kept across generations and reconnects, until the coordinator rejects it, a dynamic member
   * leaves, or the cluster is replaced.
   */
  get current(): string {
    return this.#current;
  }

  /** The first id that was dropped since the last assignment. A new coordinator may know only this id. */
  get former(): string {
    return this.#former;
  }

  /** Stores the id from a JoinGroup response. */
  set(memberId: string): void {
    this.#current = memberId;
  }

  /** Called when the member has received its assignment, which makes the former id obsolete. */
  assigned(): void {
    this.#former = '';
  }

  /** Gives up the current id, so that the member joins as a new one. */
  drop(): void {
    this.#former ||= this.#current;
    this.#current = '';
  }

  /**
   * Drops the current id, because the coordinator has rejected it in the response to a heartbeat or commit.
   *
   * @param isStatic - true for a static member, which never sends a LeaveGroup
   */
  refused(isStatic: boolean): void {
    this.#refused = isStatic ? '' : this.#current;
    this.drop();
  }

  restoreFormer(): void {
    this.#current = this.#former;
  }

  /** Returns the current id for a LeaveGroup, and forgets it. */
  takeCurrent(): string {
    const memberId = this.#current;
    this.#current = '';
    return memberId;
  }

  /** Returns the refused id for a LeaveGroup, and forgets it. */
  takeRefused(): string {
    const memberId = this.#refused;
    this.#refused = '';
    return memberId;
  }

  clear(): void {
    this.#current = this.#former = this.#refused = '';
  }
}
