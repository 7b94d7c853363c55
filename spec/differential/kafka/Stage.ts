import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import type { Response, Piece } from '../Comparison';
import { RawConnection } from '../RawConnection';
import { cutResponse, type CutResponse } from './definitions/cutResponse';
import type { Fields, MessageDefinitions } from './definitions/messageDefinition';
import type { Part } from './definitions/PartReader';
import { framed, writeRequest } from './definitions/writeRequest';
import { KnownNames, type Expected } from './KnownNames';
import { readJson } from './readJson';
import { withoutOrder } from './records/withoutOrder';
import type { Release } from './releases';
import type { Side } from './Side';

/** A request, and its response with the cluster's own values replaced by names. */
export interface Recorded {
  readonly request: string;
  readonly response: Response;
  /** The received bytes and a function that reads them. Missing if the script has renamed or removed parts. */
  readonly source?: { readonly raw: Buffer; readonly read: (raw: Buffer) => readonly Piece[] };
}

export interface RequestOptions {
  /** Distinguishes this request from similar ones. */
  readonly note?: string;
  /** Expected values in this cluster, by field name without indices. */
  readonly expected?: Readonly<Record<string, Expected>>;
  /** Renames or reorders parts that differ between clusters of the same release. */
  readonly arrange?: (parts: readonly Part[]) => readonly Part[];
  /** Without a response in this time, the result is "silent". */
  readonly timeoutMs?: number;
  readonly clientId?: string | null;
}

const RESPONSE_LIMIT_MS = 10_000;
/** Timeout for requests that may get no response. */
export const SILENCE_MS = 300;
export const CLIENT_ID = 'spec';

/** The cluster on which the scripts run, with a record of its responses. */
export class Stage implements AsyncDisposable {
  readonly release: Release;
  readonly side: Side;
  /** Null if the brokers use no ZooKeeper. */
  readonly zookeeper: ZookeeperAdmin | null;
  readonly names: KnownNames;
  readonly recorded: Recorded[] = [];
  readonly definitions: MessageDefinitions;
  /** By broker and connection name. */
  readonly #connections = new Map<string, RawConnection>();
  #correlationId = 0;
  #subject = '';

  private constructor(
    release: Release,
    side: Side,
    zookeeper: ZookeeperAdmin | null,
    definitions: MessageDefinitions,
  ) {
    this.release = release;
    this.side = side;
    this.zookeeper = zookeeper;
    this.definitions = definitions;
    this.names = new KnownNames(side.brokers, zookeeper === null);
  }

  static async open(release: Release, side: Side, definitions: MessageDefinitions): Promise<Stage> {
    const { zookeeperConnect } = side;
    const zookeeper = zookeeperConnect === undefined ? null : await ZookeeperAdmin.connect(zookeeperConnect);
    const stage = new Stage(release, side, zookeeper, definitions);
    const id =
      zookeeper === null
        ? (await stage.look(1, 'Metadata', stage.newest('Metadata'), {}))['clusterId']
        : (await readJson(zookeeper, '/cluster/id'))['id'];
    if (typeof id === 'string') stage.names.add('cluster id', id);
    return stage;
  }

  /** Sets the subject of the following requests. */
  begin(subject: string): void {
    this.#subject = subject;
  }

  /** All versions that the release supports, or none if it does not know the request. */
  versions(api: string): number[] {
    const pair = this.release.versions[api];
    if (pair === undefined) return [];
    return Array.from({ length: pair[1] - pair[0] + 1 }, (_, index) => pair[0] + index);
  }

  /** The newest version that the release supports. */
  newest(api: string): number {
    return this.release.versions[api]?.[1] ?? 0;
  }

  /** Sends a request and records the response. */
  async request(
    broker: number,
    api: string,
    version: number,
    fields: Fields,
    options: RequestOptions = {},
  ): Promise<Fields> {
    const connection = await this.connection(broker);
    this.send(connection, api, version, fields, options.clientId);
    return this.receive(connection, api, version, options);
  }

  send(
    connection: RawConnection,
    api: string,
    version: number,
    fields: Fields,
    clientId?: string | null,
  ): void {
    connection.send(framed(this.encode(api, version, fields, clientId)));
  }

  /** Receives the next frame of a connection, and records it as the response to this request. */
  async receive(
    connection: RawConnection,
    api: string,
    version: number,
    options: RequestOptions = {},
  ): Promise<Fields> {
    const raw = await connection.next(options.timeoutMs ?? RESPONSE_LIMIT_MS);
    // A broker that does not respond to one request will not respond to the next one either.
    if (raw === 'silent') connection.close();
    const request = `${api} v${version}${options.note === undefined ? '' : `, ${options.note}`}`;
    if (!Buffer.isBuffer(raw)) {
      this.#record(request, raw);
      return {};
    }
    const { arrange, expected } = options;
    const cut = (bytes: Buffer): CutResponse =>
      cutResponse(this.definitions.api(api), layoutOf(this.release, api, version), bytes);
    const translate = (parts: readonly Part[]): readonly Piece[] => {
      const ordered = withoutOrder(api, this.release, parts);
      return (arrange?.(ordered) ?? ordered).map((part) => this.names.translate(part, expected));
    };
    const { parts, fields } = cut(raw);
    if (!covers(parts, raw)) throw new Error(`${request}: the parts do not cover the whole response`);
    const source = arrange === undefined && { raw, read: (bytes: Buffer) => translate(cut(bytes).parts) };
    this.#record(request, translate(parts), source || undefined);
    return fields;
  }

  /** Sends a request without recording the response. */
  async look(broker: number, api: string, version: number, fields: Fields): Promise<Fields> {
    const connection = await this.connection(broker, 'looks');
    // Without the next correlation id, because the number of attempts may differ between clusters.
    const header = { version, correlationId: 0, clientId: CLIENT_ID };
    connection.send(framed(writeRequest(this.definitions.api(api), header, fields)));
    const raw = await connection.next(RESPONSE_LIMIT_MS);
    if (!Buffer.isBuffer(raw)) throw new Error(`${api} v${version} at broker ${broker}: ${raw}`);
    return cutResponse(this.definitions.api(api), version, raw).fields;
  }

  /** Encodes a request with the next correlation id, without the frame length. */
  encode(api: string, version: number, fields: Fields, clientId: string | null = CLIENT_ID): Buffer {
    this.#correlationId += 1;
    const header = { version, correlationId: this.#correlationId, clientId };
    return writeRequest(this.definitions.api(api), header, fields);
  }

  /** Records something other than a response, such as a node in ZooKeeper. */
  note(what: string, pieces: readonly Piece[]): void {
    this.#record(
      what,
      pieces.map((piece) => this.names.translate(piece)),
    );
  }

  /** Returns the connection with this name, and opens it if necessary. */
  async connection(broker: number, name = 'main'): Promise<RawConnection> {
    const key = `${broker} ${name}`;
    const before = this.#connections.get(key);
    if (before?.isOpen) return before;
    const opened = await RawConnection.open(this.#address(broker));
    this.#connections.set(key, opened);
    return opened;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const connection of this.#connections.values()) connection.close();
    await this.zookeeper?.close();
  }

  #record(request: string, response: Response, source?: Recorded['source']): void {
    const label = `${this.#subject}: ${request}`;
    this.recorded.push({ request: label, response, ...(source && { source }) });
  }

  #address(broker: number): Side['brokers'][number] {
    const address = this.side.brokers.find(({ id }) => id === broker);
    if (address === undefined) throw new Error(`unknown broker ${broker}`);
    return address;
  }
}

/** True for the oldest and newest version that the release supports. Slow requests are limited to these two. */
export function isEdge({ release }: Stage, api: string, version: number): boolean {
  return release.versions[api]?.includes(version) === true;
}

function covers(parts: readonly Part[], raw: Buffer): boolean {
  return Buffer.concat(parts.filter(({ isInside }) => isInside !== true).map(({ bytes }) => bytes)).equals(
    raw,
  );
}

/** Kafka 0.8 responds to unknown versions in a format that it knows. ApiVersions always uses version 0 in that case. */
function layoutOf({ format, versions }: Release, api: string, version: number): number {
  const newest = versions[api]?.[1] ?? version;
  if (version <= newest) return version;
  return api === 'ApiVersions' ? 0 : format === 0 ? newest : version;
}
