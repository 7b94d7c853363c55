import {
  check,
  create,
  exists,
  getAcl,
  getChildren,
  getChildren2,
  getData,
  OPEN,
  remove,
  setAcl,
  setData,
  sync,
} from '../requests';
import type { Script } from '../Stage';

/** 14 names. Some share a bucket in a small hash table, and together they make the table grow. */
const NAMES = [
  'z',
  'a',
  'Aa',
  'BB',
  'AaAa',
  'BBBB',
  'AaBB',
  '0',
  '10',
  '2',
  'ü',
  'consumers',
  'brokers',
  'ids',
];

export const reading: Script = {
  subject: 'read and write',
  async play(stage) {
    const a = await stage.client('a');
    const b = await stage.client('b');
    await a.request(
      create('/r', 'first'),
      exists('/r'),
      getData('/r'),
      getChildren('/r'),
      getChildren2('/r'),
    );
    await a.request(setData('/r', 'second'), setData('/r', 'third', 1), setData('/r', 'fourth', 1));
    await a.request(
      setData('/r', 'fourth', 7),
      setData('/r', 'fourth', -2),
      setData('/r', '', 2),
      getData('/r'),
    );
    await a.request(setData('/r', null), getData('/r'), exists('/r'), setData('/none', 'x'), getAcl('/r'));
    await b.request(setData('/r', 'of b'), exists('/none'), getData('/none'), getChildren('/none'));
    await b.request(getChildren2('/none'), getAcl('/none'), exists('/r'));

    for (const name of NAMES) await a.request(create(`/r/${name}`, name));
    await a.request(
      getChildren('/r'),
      getChildren2('/r'),
      create('/r/a/b'),
      create('/r/a/b/c'),
      exists('/r'),
    );
    await a.request(exists('/r/a'), exists('/r/a/b'), setData('/r/a', 'new'), exists('/r'), exists('/r/a'));
    await a.request(setAcl('/r/a', OPEN), exists('/r/a'));
    await a.request(remove('/r/a/b/c'), exists('/r/a/b'), remove('/r/a/b'), exists('/r/a'), exists('/r'));
    for (const name of ['Aa', 'z', 'BBBB']) await b.request(remove(`/r/${name}`), getChildren('/r'));
    await b.request(create('/r/z'), create('/r/Aa'), getChildren('/r'), getChildren2('/r'));
    for (let index = 0; index < 40; index++) await b.request(create(`/r/consumers/group-${index}`));
    await a.request(getChildren('/r/consumers'), exists('/r/consumers'));
    for (let index = 0; index < 40; index += 3) await b.request(remove(`/r/consumers/group-${index}`));
    await a.request(getChildren2('/r/consumers'));

    await a.request(sync('/r'), sync('/none'), sync(''), sync(null), sync('no path'));
    for (const path of ['', '/', 'r', '/r/', '//r', '/r/\u0000', '/r/../r']) {
      await a.request(exists(path), getData(path), getChildren(path), getChildren2(path), getAcl(path));
      await a.request(setAcl(path, []));
      // An empty path finds the root, but writing to it would crash a 3.4 server.
      if (path !== '') await a.request(setData(path, 'x'));
    }
    await a.request(exists(null), getData(null), getChildren(null), getChildren2(null), getAcl(null));
    await a.request(
      setData(null, ''),
      setAcl(null, OPEN),
      check(null, 0),
      getAcl('/'),
      getAcl('/zookeeper'),
      getData('/'),
      exists('/zookeeper'),
    );
    await a.request(setData('/zookeeper/quota', 'x'), getData('/zookeeper/quota'));
    await a.request(
      setData('/r', Buffer.alloc(10_000, 'x')),
      exists('/r'),
      setData('/r', 'small'),
      exists('/r'),
    );
  },
};
