import {
  create,
  exists,
  getChildren,
  getChildren2,
  getData,
  ping,
  remove,
  setAcl,
  setData,
  OPEN,
} from '../requests';
import type { Script } from '../Stage';

export const watches: Script = {
  subject: 'watches',
  async play(stage) {
    const a = await stage.client('a');
    const b = await stage.client('b');
    const c = await stage.client('c');
    await a.request(create('/w'), create('/w/x', 'one'), create('/w/y'));

    // Watches of the session that makes the change: the event arrives before the response.
    await a.request(getData('/w/x', true), setData('/w/x', 'two'), setData('/w/x', 'three'));
    await a.request(exists('/w/x', true), getData('/w/x', true), setData('/w/x', 'four'), ping());
    await a.request(exists('/w/new', true), create('/w/new'), exists('/w/new', true), remove('/w/new'));
    await a.request(getChildren('/w', true), create('/w/new'), create('/w/new2'), getChildren2('/w', true));
    await a.request(setData('/w', 'no change of children'), create('/w/x/child'), remove('/w/new2'), ping());
    await a.request(getChildren('/w/new', true), remove('/w/new'), exists('/w/new', true), create('/w/new'));

    // All kinds of watches on one node and on its parent.
    await a.request(exists('/w/new', true), getData('/w/new', true), getChildren('/w/new', true));
    await a.request(getChildren('/w', true), remove('/w/new'), ping());
    await a.request(
      exists('/w', true),
      getChildren('/w', true),
      setData('/w', 'x'),
      create('/w/new'),
      ping(),
    );
    await a.request(getData('/w/none', true), getChildren('/w/none', true), create('/w/none'), ping());
    await a.request(exists('/w/none', true), setAcl('/w/none', OPEN), setData('/w/none', ''), ping());
    await a.request(exists('/w/y', true), setData('/w/y', 'x', 7), remove('/w/y', 7), ping(), remove('/w/y'));

    // Watches of other sessions.
    await b.request(
      getData('/w/x', true),
      getChildren('/w', true),
      exists('/w/z', true),
      exists('/w/z/z', true),
    );
    await c.request(getData('/w/x', true), getChildren('/w', true), getChildren('/w/x', true));
    await a.request(setData('/w/x', 'five'));
    await b.request(ping());
    await c.request(ping());
    await a.request(create('/w/z'), create('/w/z/z'), setData('/w/z', 'x'), remove('/w/z/z'), remove('/w/z'));
    await b.request(ping(), exists('/w/z', true));
    await c.request(ping(), exists('/w/z', true));
    await b.request(create('/w/z', '', { flags: 1 }));
    await c.request(ping(), exists('/w/z', true));
    await b.end();
    await c.request(ping());
    await a.request(remove('/w/x/child'), remove('/w/x'));
    await c.request(ping());

    // A watch ends with its connection.
    await c.request(exists('/w', true), getChildren('/w', true));
    await stage.word('wchs', /.*/s);
    c.drop();
    await c.connect();
    await a.request(setData('/w', 'unseen'), create('/w/unseen'));
    await c.request(ping());

    // Invalid paths.
    await a.request(exists('w', true), exists('', true), exists('/', true), getChildren('/', true), ping());
    await a.request(
      create('/watched'),
      setData('/', 'x'),
      ping(),
      exists('/', true),
      setData('/', ''),
      ping(),
    );
  },
};
