import { create, getChildren, ping, remove, setData, setWatches, exists } from '../requests';
import type { Script } from '../Stage';

const PATHS = ['/v/same', '/v/changed', '/v/removed', '/v/made', '/v/parent', '/v/again', '/v/none', '/none'];

/** The watches that a client restores on a new connection, after it has missed changes. */
export const rewatching: Script = {
  subject: 'setWatches',
  async play(stage) {
    const a = await stage.client('a');
    const b = await stage.client('b');
    await a.request(create('/v'));
    for (const name of ['same', 'changed', 'removed', 'parent', 'again'])
      await a.request(create(`/v/${name}`));
    await b.request(ping());
    const before = b.zxid;
    b.drop();
    await a.request(setData('/v/changed', 'x'), remove('/v/removed'), create('/v/made'));
    await a.request(create('/v/parent/child'), remove('/v/again'), create('/v/again'));
    await b.connect();
    await b.request(setWatches(before, { data: PATHS }), ping());
    await b.request(setWatches(before, { exist: PATHS }), ping());
    await b.request(setWatches(before, { child: PATHS }), ping());
    await b.request(setWatches(before, { data: PATHS, exist: PATHS, child: PATHS }), ping());

    // Watches without a missed change are active now.
    await a.request(
      setData('/v/same', 'x'),
      remove('/v/parent/child'),
      remove('/v/changed'),
      create('/v/none'),
    );
    await b.request(ping());
    await a.request(remove('/v/same'), remove('/v/parent'), setData('/v/made', ''), remove('/v/made'));
    await b.request(ping());

    // The current zxid, one from the future, and the first one.
    await b.request(
      setWatches(b.zxid, { data: ['/v', '/v/again'], child: ['/v'], exist: ['/v/same'] }),
      ping(),
    );
    await a.request(create('/v/same'), setData('/v/again', ''), setData('/v', ''));
    await b.request(ping(), setWatches(b.zxid + 100n, { data: ['/v', '/v/again'], child: ['/v'] }), ping());
    await a.request(setData('/v/again', ''), create('/v/last'));
    await b.request(
      ping(),
      setWatches(0n, { data: ['/v', '/'], child: ['/v', '/'], exist: ['/', '/v/last'] }),
    );
    await b.request(
      setWatches(-1n, { data: ['/v'] }),
      setWatches(0n, {}),
      setWatches(0n, { data: [''] }),
      ping(),
    );
    await b.request(setWatches(0n, { data: ['no path'], exist: ['no path'], child: ['no path'] }), ping());

    // Setting the same watch twice, even in different ways, results in one watch.
    await b.request(setWatches(b.zxid, { data: ['/v', '/v'], exist: ['/v/soon'] }), exists('/v/soon', true));
    await b.request(exists('/v', true), getChildren('/v', true));
    await a.request(create('/v/soon'), setData('/v', ''), setData('/v', ''));
    await b.request(ping());
  },
};
