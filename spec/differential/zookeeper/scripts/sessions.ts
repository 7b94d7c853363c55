import { create, exists, getChildren, getData, ping, setData } from '../requests';
import type { Script } from '../Stage';

const EPHEMERAL = { flags: 1 };

export const sessions: Script = {
  subject: 'sessions',
  async play(stage) {
    const a = await stage.client('a');
    const b = await stage.client('b');
    await a.request(create('/s'), create('/s/e', '', EPHEMERAL), getData('/s/e'));
    await b.request(getData('/s/e'), exists('/s/e', true));

    // Resume the session on a new connection, with a different timeout.
    a.drop();
    await a.connect();
    await a.request(getData('/s/e'), ping());
    a.drop();
    await a.connect({ timeoutMs: 20_000 });
    a.drop();
    await a.connect({ readOnly: null, lastZxidSeen: 0n });
    await a.request(setData('/s/e', 'again'));
    await b.request(ping());

    // A second connection takes over the session while the first is still open.
    const taker = stage.unconnectedClient('taker');
    await taker.connect({ sessionId: a.sessionId, password: a.password });
    await a.closed('the session is taken');
    await taker.request(getData('/s/e'), create('/s/e2', '', EPHEMERAL));
    await a.connect();
    await taker.closed('the session is taken back');
    taker.forgetSession();
    await a.request(getChildren('/s'), getData('/s/e2'));

    // A wrong password ends the attempt but not the session.
    const thief = stage.unconnectedClient('thief');
    for (const password of [Buffer.alloc(16), Buffer.alloc(16, 1), Buffer.alloc(0), null]) {
      a.drop();
      await thief.connect({ sessionId: a.sessionId, password });
      await thief.closed('wrong password');
      thief.forgetSession();
      await a.connect();
      await a.request(ping(), getData('/s/e'));
    }
    a.drop();
    await a.connect({ lastZxidSeen: a.zxid + 1_000_000n });
    await a.closed('zxid ahead');
    await a.connect();
    await a.request(getData('/s/e'));

    // A closed session cannot be resumed.
    const { sessionId, password } = a;
    await b.request(exists('/s/e', true), exists('/s/e2', true), getChildren('/s', true));
    await a.end();
    await b.request(ping(), getChildren('/s'));
    await thief.connect({ sessionId, password });
    await thief.closed('closed session');
    await b.request(exists('/s'));
  },
};
