import type { ConnectorConfig } from '../../../lib';
import {
  DIGEST_USERS,
  digestEntry,
  SecuredZookeeper,
  type SecuredZookeeperOptions,
} from '../../support/cluster/SecuredZookeeper';

export const SET_ACL = { 'zookeeper.set.acl': true } as const;
/** Longer than a test may take, for failures that must not wait for the timeout. */
export const ENDLESS_WAIT = { 'zookeeper.connection.timeout.ms': 3_600_000 };

/** The server of the current tests, and the settings of its user "app". `useServer` sets them. */
export let server: SecuredZookeeper;
export let login: Partial<ConnectorConfig>;

/** Runs a ZooKeeper server that accepts DIGEST-MD5 during the tests of the describe block. */
export function useServer(options: SecuredZookeeperOptions): void {
  beforeAll(async () => {
    server = await SecuredZookeeper.start({ login: DIGEST_USERS, ...options });
    login = { ...(await server.login(digestEntry('app'))), ...SET_ACL };
  });
  afterAll(() => server[Symbol.asyncDispose]());
}
