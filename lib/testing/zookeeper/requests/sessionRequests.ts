import { requireAccess } from '../acl/access';
import { PERMISSION } from '../acl/AccessEntry';
import { type AuthIds, digestOf } from '../acl/AuthIds';
import type { JuteReader } from '../protocol/JuteReader';
import { ZookeeperError } from '../protocol/ZookeeperError';
import type { Handler } from './RequestContext';

export const handlePing: Handler = (_request, context) => {
  context.mayFail('ping');
  return 'complete';
};

/** All servers share one tree, so there is nothing to wait for. */
export const handleSync: Handler = (request, context, response) => {
  const path = request.textOrNull();
  context.mayFail('sync', path ?? '');
  response.text(path);
  return 'complete';
};

export const handleCloseSession: Handler = (_request, context) => {
  context.mayFail('closeSession');
  context.database.closeSession(context.session, context.connection);
  return 'complete';
};

export const handleWhoAmI: Handler = (_request, context, response) => {
  context.mayFail('whoAmI');
  response.list(context.author.ids, ({ scheme, id }) => {
    response.text(scheme).text(scheme === 'digest' ? id.slice(0, id.indexOf(':')) : id);
  });
  return 'complete';
};

/** Returns the ephemeral nodes of the client's session. */
export const handleGetEphemerals: Handler = (request, context, response) => {
  const prefix = (request.textOrNull() ?? '').trim();
  context.mayFail('ephemerals', prefix);
  const { database, session } = context;
  const paths = database.tree.ephemerals.get(session.id)?.clone().values() ?? [];
  const wanted = prefix === '/' ? paths : paths.filter((path) => path.startsWith(prefix));
  response.list(wanted, (path) => response.text(path));
  return 'complete';
};

export const handleGetAllChildrenNumber: Handler = (request, context, response) => {
  const path = request.text();
  context.mayFail('allChildrenNumber', path);
  const { tree } = context.database;
  requireAccess(tree.node(path).acl, PERMISSION.read, context.author.ids, path);
  response.int32(tree.countBelow(path));
  return 'complete';
};

/** By default, nobody may change the ensemble. The refusal is a transaction. */
export const handleReconfig: Handler = (request, context) => {
  for (let texts = 0; texts < 3; texts += 1) request.textOrNull();
  request.int64();
  context.mayFail('reconfig');
  context.database.takeZxid();
  throw new ZookeeperError('RECONFIG_DISABLED', 'reconfiguration is disabled');
};

/**
 * Adds the identity in a client's credentials to its ids.
 *
 * @returns whether the credentials were accepted
 */
export function authenticate(request: JuteReader, ids: AuthIds): boolean {
  request.int32();
  const scheme = request.textOrNull();
  const credentials = request.bytesOrNull();
  // The address is already known from the connection.
  if (scheme === 'ip') return true;
  if (scheme !== 'digest' || credentials === null) return false;
  ids.add({ scheme, id: digestOf(credentials.toString()) });
  return true;
}
