import { ByteWriter } from '../../support/produce/bytes';
import { waitFor } from '../../support/waitFor';
import type { RawConnection } from '../RawConnection';
import type { Fields, Value } from './definitions/messageDefinition';
import { coordinatorOf } from './scripts/coordinator';
import type { Stage } from './Stage';

const TYPE = 'consumer';
const SESSION_MS = 30_000;
const REBALANCE_MS = 10_000;

/** A stage for scripts about one group. Requests go to the group's coordinator, and each member has a connection. */
export class GroupStage {
  readonly group: string;
  readonly #stage: Stage;
  readonly #coordinator: number;

  private constructor(stage: Stage, group: string, coordinator: number) {
    this.group = group;
    this.#stage = stage;
    this.#coordinator = coordinator;
  }

  static async open(stage: Stage, group: string): Promise<GroupStage> {
    return new GroupStage(stage, group, await coordinatorOf(stage, group));
  }

  get otherBroker(): number {
    return this.#coordinator === 1 ? 2 : 1;
  }

  /** Sends a request whose response may have to wait for other members. */
  async send(member: string, api: string, version: number, fields: Fields): Promise<void> {
    this.#stage.send(await this.#connection(member), api, version, { groupId: this.group, ...fields });
  }

  /** Receives and records the response to a member's request. */
  async receive(member: string, api: string, version: number, note: string): Promise<Fields> {
    const connection = await this.#connection(member);
    return this.#stage.receive(connection, api, version, { note: `${note}, ${member}` });
  }

  async request(member: string, api: string, version: number, note: string, fields: Fields): Promise<Fields> {
    await this.send(member, api, version, fields);
    return this.receive(member, api, version, note);
  }

  /** Sends a request without recording the response. */
  look(api: string, version: number, fields: Fields): Promise<Fields> {
    return this.#stage.look(this.#coordinator, api, version, { groupId: this.group, ...fields });
  }

  /** Kafka 4 responds to a join before it has written the new group, and describes only what it has written. */
  async untilDescribed(memberId: string): Promise<void> {
    const describe = (): Promise<Fields> =>
      this.#stage.look(this.#coordinator, 'DescribeGroups', 0, { groups: [this.group] });
    await waitFor(async () => JSON.stringify(await describe()).includes(memberId), {
      description: `${memberId} in its group`,
    });
  }

  /** Sends the coordinator a request that may concern other groups, too. */
  requestFromAll(api: string, version: number, note: string, fields: Fields): Promise<Fields> {
    return this.#stage.request(this.#coordinator, api, version, fields, { note });
  }

  #connection(member: string): Promise<RawConnection> {
    return this.#stage.connection(this.#coordinator, `${this.group} ${member}`);
  }
}

/** The fields of a consumer's JoinGroup request. The metadata contains the member's name. */
export function joinFields(member: string, memberId: string, more: Fields = {}): Fields {
  return {
    memberId,
    protocolType: TYPE,
    sessionTimeoutMs: SESSION_MS,
    rebalanceTimeoutMs: REBALANCE_MS,
    protocols: protocolsOf(member, 'range', 'roundrobin'),
    ...more,
  };
}

export function protocolsOf(member: string, ...names: readonly string[]): Value[] {
  return names.map((name) => ({ name, metadata: subscription(`${member} for ${name}`) }));
}

/** A subscription in the consumers' format, because real coordinators parse it. */
function subscription(userData: string): Buffer {
  return new ByteWriter().int16(0).int32(1).string('groups').bytes(Buffer.from(userData)).toBuffer();
}

/** The assignments that the leader sends after all members have joined. */
export function assignmentsOf(assignments: Readonly<Record<string, string>>): Value[] {
  return Object.entries(assignments).map(([memberId, text]) => ({ memberId, assignment: Buffer.from(text) }));
}
