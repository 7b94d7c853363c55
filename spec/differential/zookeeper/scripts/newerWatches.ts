import { addWatch, checkWatches, removeWatches, setWatches2 } from '../newerRequests';
import { create, exists, getChildren, getData, multi, ping, remove, setData } from '../requests';
import type { Script } from '../Stage';

const [CHILDREN, DATA, ANY] = [1, 2, 3];
const [PERSISTENT, RECURSIVE] = [0, 1];

/** Persistent watches, and requests that check and remove watches. */
export const newerWatches: Script = {
  subject: 'watches of 3.8',
  async play(stage) {
    const a = await stage.client('a');
    const b = await stage.client('b');
    await a.request(create('/p'), create('/p/x'), create('/p/x/y'));

    await b.request(
      addWatch('/p/x', PERSISTENT),
      addWatch('/p/x', PERSISTENT),
      addWatch('/p/none', PERSISTENT),
    );
    await a.request(setData('/p/x', '1'), setData('/p/x', '2'), create('/p/x/z'), setData('/p/x/z', ''));
    await b.request(ping());
    await a.request(remove('/p/x/z'), remove('/p/x/y'), remove('/p/x'), create('/p/x'), create('/p/none'));
    await b.request(ping(), getData('/p/x', true), getChildren('/p/x', true));
    await a.request(setData('/p/x', '3'), create('/p/x/y'), setData('/p/x', '4'));
    await b.request(
      ping(),
      checkWatches('/p/x', ANY),
      checkWatches('/p/x', DATA),
      checkWatches('/p/x', CHILDREN),
    );
    await b.request(removeWatches('/p/x', ANY), removeWatches('/p/x', ANY), removeWatches('/p/none', ANY));
    await a.request(setData('/p/x', '5'), create('/p/x/z'));
    await b.request(ping());

    await b.request(addWatch('/p', RECURSIVE), getData('/p/x', true), exists('/p/new', true));
    await a.request(
      setData('/p', ''),
      setData('/p/x', ''),
      create('/p/new'),
      create('/p/new/x'),
      remove('/p/x/z'),
    );
    await b.request(ping(), getChildren('/p/new', true), getChildren('/p', true));
    await a.request(
      remove('/p/new/x'),
      remove('/p/new'),
      multi([create('/p/m'), setData('/p/m', ''), remove('/p/m')]),
    );
    await b.request(ping(), create('/p/own', '', { flags: 1 }), setData('/p/own', ''), remove('/p/own'));
    await b.request(checkWatches('/p', ANY), checkWatches('/p/x', ANY), removeWatches('/p/x', ANY));
    await b.request(addWatch('/p', PERSISTENT), addWatch('/p/x', RECURSIVE));
    await a.request(setData('/p/x', ''), setData('/p', ''), remove('/p/x/y'));
    await b.request(ping(), removeWatches('/p', ANY), removeWatches('/p/x', ANY), removeWatches('/p/x', ANY));
    await a.request(setData('/p/x', ''), setData('/p', ''));
    await b.request(ping(), addWatch('/p', 2), addWatch('/p', -1), addWatch('', 0), addWatch('p', 1));
    await b.request(
      addWatch('/', RECURSIVE),
      removeWatches('/', ANY),
      checkWatches('/p', 0),
      checkWatches('/p', 9),
    );

    await b.request(getData('/p/x', true), getChildren('/p/x', true), exists('/p/n', true));
    for (const type of [CHILDREN, DATA, ANY]) {
      await b.request(checkWatches('/p/x', type), checkWatches('/p/n', type), checkWatches('/p', type));
    }
    await b.request(removeWatches('/p/x', CHILDREN), checkWatches('/p/x', ANY), removeWatches('/p/x', DATA));
    await b.request(checkWatches('/p/x', ANY), removeWatches('/p/x', ANY), removeWatches('/p/n', CHILDREN));
    await b.request(removeWatches('/p/n', DATA), removeWatches('/p/n', DATA), removeWatches('/p/n', 4));
    await a.request(setData('/p/x', ''), create('/p/n'));
    await b.request(ping());

    // The client restores its watches on a new connection.
    const before = b.zxid;
    b.drop();
    await a.request(create('/p/missed'), setData('/p/x', ''));
    await b.connect();
    await b.request(
      setWatches2(before, { data: ['/p/x', '/p/n'], child: ['/p'], exist: ['/p/missed', '/p/soon'] }),
    );
    await b.request(setWatches2(before, { persistent: ['/p/x', '/p/soon'], recursive: ['/p/n'] }), ping());
    await a.request(
      setData('/p/x', ''),
      setData('/p/x', ''),
      create('/p/soon'),
      create('/p/n/x'),
      remove('/p/n/x'),
    );
    await b.request(ping(), setWatches2(b.zxid, {}), checkWatches('/p/soon', ANY), checkWatches('/p/n', ANY));

    // Events when a session ends.
    const owner = await stage.client('owner');
    await b.request(addWatch('/p', RECURSIVE), exists('/p/e2', true));
    for (const name of ['e1', 'e2', 'e3']) await owner.request(create(`/p/${name}`, '', { flags: 1 }));
    await b.request(ping(), exists('/p/e2', true), getChildren('/p', true));
    await owner.end();
    await b.request(ping());
  },
};
