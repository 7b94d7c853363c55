import { createHash } from 'node:crypto';
import { once } from 'node:events';

import zookeeper, { type Client, type Id } from 'node-zookeeper-client';

import { withDeadline } from '../waitFor';

const LIMIT_MS = 90_000;

/**
 * An ACL entry as text, such as "digest user:hash: 31" or "world anyone: 1". The number is the sum of the permissions:
 * 1 read, 2 write, 4 create, 8 delete, 16 admin.
 */
export type AclText = string;

/**
 * A ZooKeeper client that reads and sets ACLs. It authenticates, because newer servers show the password digests in an
 * ACL only to clients that have the admin permission on the node.
 */
export class ZookeeperAcls implements AsyncDisposable {
  readonly #client: Client;

  private constructor(client: Client) {
    this.#client = client;
  }

  /** @param credentials - the digest credentials to authenticate with, as "user:password" */
  static async connect(connect: string, credentials: string): Promise<ZookeeperAcls> {
    const client = zookeeper.createClient(connect, { sessionTimeout: 10_000, spinDelay: 100, retries: 3 });
    client.addAuthInfo('digest', Buffer.from(credentials));
    const connected = once(client, 'connected');
    client.connect();
    await withDeadline(connected, LIMIT_MS, `connection to ZooKeeper at ${connect}`);
    return new ZookeeperAcls(client);
  }

  /** Returns the ACL entries of a node, sorted. */
  async get(path: string): Promise<AclText[]> {
    const response = new Promise<AclText[]>((resolve, reject) => {
      this.#client.getACL(path, (error: unknown, acls) => {
        if (error instanceof Error) reject(error);
        // The cast is needed because the typings of node-zookeeper-client misname the field `permission`.
        else resolve((acls as unknown as { permission: number; id: AclId }[]).map(textOf).sort());
      });
    });
    return withDeadline(response, LIMIT_MS, `ACL of ${path}`);
  }

  /** Gives the user in `credentials` ("user:password") all permissions on a node, and everyone else none. */
  close(path: string, credentials: string): Promise<void> {
    return this.#giveTo(path, new zookeeper.Id('digest', digestOf(credentials)));
  }

  /** Gives everyone all permissions on the node at `path`. */
  open(path: string): Promise<void> {
    return this.#giveTo(path, new zookeeper.Id('world', 'anyone'));
  }

  async #giveTo(path: string, id: Id): Promise<void> {
    const response = new Promise<void>((resolve, reject) => {
      this.#client.setACL(path, [new zookeeper.ACL(zookeeper.Permission.ALL, id)], (error: unknown) => {
        if (error instanceof Error) reject(error);
        else resolve();
      });
    });
    await withDeadline(response, LIMIT_MS, `set ACL of ${path}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const gone = once(this.#client, 'disconnected');
    this.#client.close();
    await withDeadline(gone, LIMIT_MS, 'end of the ZooKeeper session');
  }
}

interface AclId {
  readonly scheme: string;
  readonly id: string;
}

/** Returns the ACL id for "user:password", computed in the same way as by ZooKeeper's DigestAuthenticationProvider. */
export function digestOf(credentials: string): string {
  const user = credentials.slice(0, credentials.indexOf(':'));
  return `${user}:${createHash('sha1').update(credentials).digest('base64')}`;
}

function textOf({ permission, id: { scheme, id } }: { permission: number; id: AclId }): AclText {
  return `${scheme} ${id}: ${permission}`;
}
