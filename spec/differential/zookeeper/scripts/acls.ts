import { createHash } from 'node:crypto';

import {
  auth,
  check,
  create,
  exists,
  getAcl,
  getChildren,
  getChildren2,
  getData,
  multi,
  OPEN,
  PERMISSIONS,
  remove,
  setAcl,
  setData,
  type Acl,
} from '../requests';
import type { Script } from '../Stage';

const digestOf = (user: string, password: string): string =>
  `${user}:${createHash('sha1').update(`${user}:${password}`).digest('base64')}`;

const digest = (permissions: number, user = 'ann', password = 'secret'): Acl => ({
  permissions,
  scheme: 'digest',
  id: digestOf(user, password),
});

const world = (permissions: number): Acl => ({ permissions, scheme: 'world', id: 'anyone' });
const ip = (permissions: number, id: string): Acl => ({ permissions, scheme: 'ip', id });
const ALL = PERMISSIONS.all;

export const acls: Script = {
  subject: 'ACL',
  async play(stage) {
    const ann = await stage.client('ann');
    const bob = await stage.client('bob');
    await ann.request(create('/a'), getAcl('/a'), create('/a/early', '', { acl: [authAcl(ALL)] }));
    await ann.request(auth('digest', 'ann:secret'), auth('digest', 'ann:secret'));
    await bob.request(auth('digest', 'bob:'), auth('ip', ''), auth('ip', 'x'));

    await ann.request(
      create('/a/hers', 'x', { acl: [digest(ALL)] }),
      create('/a/hers/child'),
      getAcl('/a/hers'),
    );
    await ann.request(create('/a/auth', 'x', { acl: [authAcl(ALL)] }), getAcl('/a/auth'), getData('/a/auth'));
    for (const path of ['/a/hers', '/a/auth']) {
      await bob.request(getData(path), exists(path), getChildren(path), getChildren2(path), getAcl(path));
      await bob.request(
        setData(path, 'y'),
        setData(path, 'y', 9),
        create(`${path}/new`),
        remove(`${path}/child`),
      );
      await bob.request(setAcl(path, OPEN), setAcl(path, []), check(path, 0), multi([check(path, 0)]));
      await bob.request(multi([setData('/a', 'x'), setData(path, 'x'), remove(`${path}/child`)]));
    }
    for (const [name, permissions] of Object.entries(PERMISSIONS)) {
      const path = `/a/${name}`;
      await ann.request(create(path, '', { acl: [world(permissions), digest(PERMISSIONS.create)] }));
      await ann.request(create(`${path}/child`));
      await bob.request(
        getData(path),
        getChildren(path),
        getAcl(path),
        setData(path, ''),
        create(`${path}/new`),
      );
      await bob.request(
        remove(`${path}/child`),
        setAcl(path, [world(permissions)]),
        exists(path),
        getAcl(path),
      );
    }
    await ann.request(create('/a/v'), setAcl('/a/v', OPEN, 0), setAcl('/a/v', OPEN, 0), exists('/a/v'));
    await ann.request(setAcl('/a/v', [digest(ALL), world(PERMISSIONS.read)], 1), getAcl('/a/v'));
    await ann.request(setAcl('/a/v', [digest(ALL)], -2), setAcl('/a/v', null), setAcl('/a/none', OPEN));
    await bob.request(setAcl('/a/v', [digest(ALL, 'bob', '')]), getAcl('/a/v'), setAcl('/a/v', []));
    await ann.request(
      setAcl('/a/v', [digest(ALL, 'bob', '')]),
      getData('/a/v'),
      getAcl('/a/v'),
      exists('/a/v'),
    );
    await bob.request(
      getData('/a/v'),
      getAcl('/a/v'),
      setAcl('/a/v', [authAcl(ALL), authAcl(ALL)]),
      getAcl('/a/v'),
    );
    await ann.request(
      remove('/a/v'),
      create('/a/mixed', '', { acl: [authAcl(1), world(4), digest(2), authAcl(1)] }),
    );
    await bob.request(getAcl('/a/mixed'), create('/a/mixed/x'), getData('/a/mixed'));
    await ann.request(getAcl('/a/mixed'), getData('/a/mixed'), setData('/a/mixed', ''), remove('/a/mixed/x'));

    const addresses = ['127.0.0.1', '127.0.0.1/32', '127.0.0.0/8', '126.0.0.0/7', '128.0.0.1/1', '0.0.0.0/0'];
    for (const [index, id] of [
      ...addresses,
      '127.0.0.2',
      '127.1',
      '256.0.0.1',
      '127.0.0.1/x',
      '1/',
    ].entries()) {
      await ann.request(create(`/a/ip${index}`, '', { acl: [ip(ALL, id)] }));
      await bob.request(getData(`/a/ip${index}`), getAcl(`/a/ip${index}`));
    }
    await bob.request(
      auth('digest', 'ann:secret'),
      getData('/a/hers'),
      create('/a/both', '', { acl: [authAcl(1)] }),
    );
    await bob.request(getAcl('/a/both'), setAcl('/a/hers', OPEN), getAcl('/a/hers'));
    bob.drop();
    await bob.connect();
    await bob.request(getData('/a/both'), getAcl('/a/both'));

    for (const credentials of ['nocolon', '', ':', ':x', 'x:y:z', Buffer.of(0xff, 58, 0xfe)]) {
      const client = await stage.client('odd credentials');
      await client.request(auth('digest', credentials), create('/a/odd', '', { acl: [authAcl(ALL)] }));
      await client.request(getAcl('/a/odd'), remove('/a/odd'));
    }
    // A refused scheme closes the connection.
    for (const scheme of ['kerberos', 'world', 'super', 'auth', '', null]) {
      const client = await stage.client(`scheme ${scheme ?? 'null'}`);
      await client.request(auth(scheme, 'x'));
      await client.closed('refused');
    }
    const client = await stage.client('null credentials');
    await client.request(auth('digest', null));
    await client.closed('refused');
    await ann.request(getChildren('/a'));
  },
};

function authAcl(permissions: number): Acl {
  return { permissions, scheme: 'auth', id: '' };
}
