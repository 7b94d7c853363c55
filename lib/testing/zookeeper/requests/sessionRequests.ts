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

/** Handles sync. It responds immediately, because all embedded servers share one tree and so never lag behind. */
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

/** Handles getEphemerals, which lists the session's ephemeral znodes whose path has a given prefix. */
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

/** Handles reconfig by rejecting it, as real servers do by default. The rejected request still uses up a zxid. */
export const handleReconfig: Handler = (request, context) => {
  for (let texts = 0; texts < 3; texts += 1) request.textOrNull();
  request.int64();
  context.mayFail('reconfig');
  context.database.takeZxid();
  throw new ZookeeperError('RECONFIG_DISABLED', 'reconfiguration is disabled');
};

/**
 * Handles an auth request by adding the identity from the client's credentials to `ids`.
 * @returns true if the credentials were accepted
 */
export function authenticate(request: JuteReader, ids: AuthIds): boolean {
  request.int32();
  const scheme = request.textOrNull();
  const credentials = request.bytesOrNull();
  // For the ip scheme there is nothing to add, because `ids` already contains the client's address.
  if (scheme === 'ip') return true;
  if (scheme !== 'digest' || credentials === null) return false;
  ids.add({ scheme, id: digestOf(credentials.toString()) });
  return true;
}
