import { connectWith, type Connect } from './cluster/connectWith';
import { openSessionWith, type OpenSession } from './cluster/openSessionWith';
import { consoleLogger } from './common/consoleLogger';
import { HostAddresses } from './common/HostAddresses';
import { guarded, silentLogger, type Logger } from './common/logger';
import { resolveConfig, type ResolvedConfig } from './config/resolveConfig';
import { assertConnectorOptions, type ConnectorOptions } from './ConnectorOptions';
import type { TlsSettings } from './security/connectionSecurity';

/** What a client needs to talk to a cluster. */
export interface ClientSetup {
  readonly config: ResolvedConfig;
  readonly logger: Logger;
  readonly connect: Connect;
  readonly openSession: OpenSession;
}

/**
 * Checks settings and options, and logs their warnings. Does not connect.
 *
 * @param logsGroup - false if `group.id` is only a stand-in, which the log should not name
 */
export function setUpClient(
  settings: unknown,
  options: ConnectorOptions,
  { logsGroup = true } = {},
): ClientSetup {
  assertConnectorOptions(options);
  const resolved = resolveConfig(settings, options, (warning) => logger.warn(warning));
  const { config, security, zookeeper, warnings } = resolved;
  const group = logsGroup ? config['group.id'] : '';
  const { logger: given = consoleLogger(group) } = options;
  const logger: Logger = guarded(given ?? silentLogger, group);
  for (const warning of warnings) logger.warn(warning);
  const network = { socketFactory: options.socketFactory, addresses: new HostAddresses(logger) };
  return {
    config,
    logger,
    connect: withEachKey(security.tls, connectWith(config, security, network)),
    openSession: withEachKey(zookeeper.tls, openSessionWith(resolved, network)),
  };
}

function withEachKey<A extends unknown[], T>(
  tls: TlsSettings | undefined,
  open: (...args: A) => Promise<T>,
): (...args: A) => Promise<T> {
  return tls ? (...args) => tls.contexts.withEachKey(() => open(...args)) : open;
}
