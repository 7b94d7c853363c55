import { create, exists, getChildren, ping, setData } from '../requests';
import type { ScriptClient } from '../ScriptClient';
import type { Script } from '../Stage';

const NAMES = [
  'one',
  'two',
  'three',
  'four',
  'five',
  'Aa',
  'BB',
  'seven',
  'eight',
  'nine',
  'ten',
  '11',
  '12',
  '13',
];

export const expiry: Script = {
  subject: 'expiry',
  async play(stage) {
    const watcher = await stage.client('watcher');
    await watcher.request(create('/x'), create('/x/owned'));

    const expired = await stage.client('expired');
    await leaveNodes(expired, watcher);
    const { sessionId, password } = expired;
    await expired.expire();
    await watcher.request(ping(), getChildren('/x'), exists('/x'));
    await expired.connect({ sessionId, password });
    await expired.closed('expired session');
    await watcher.request(exists('/x'));

    // The same nodes, but the owner closes the session.
    const closing = await stage.client('closing');
    await leaveNodes(closing, watcher);
    await closing.end();
    await watcher.request(ping(), getChildren('/x'), exists('/x'));

    // A client that stops sending pings but stays connected, and then one that disconnects.
    const silent = await stage.client('silent', { timeoutMs: 2000 });
    await leaveNodes(silent, watcher);
    await silent.closed('no ping');
    await watcher.request(ping(), getChildren('/x'));
    await silent.connect();
    await silent.closed('expired');
    silent.forgetSession();

    const gone = await stage.client('gone', { timeoutMs: 2000 });
    await gone.request(create('/x/owned/last', '', { flags: 1 }));
    await watcher.request(exists('/x/owned/last', true));
    gone.drop();
    await watcher.events(1);
    await watcher.request(ping(), exists('/x'));
    await gone.connect();
    await gone.closed('expired');

    // Two sessions with watches and ephemeral nodes: each sees what happens when the other one ends.
    const one = await stage.client('one');
    const other = await stage.client('other');
    await one.request(create('/x/of one', '', { flags: 1 }), exists('/x/of other', true));
    await other.request(create('/x/of other', '', { flags: 1 }), exists('/x/of one', true));
    await one.request(ping(), exists('/x/of other', true), getChildren('/x', true));
    await other.expire();
    await one.request(ping(), setData('/x', 'x'));
    await one.expire();
    await watcher.request(getChildren('/x'), exists('/x'));
  },
};

/** Creates ephemeral nodes, most of them with the same parent, and sets the watcher's watches on them. */
async function leaveNodes(owner: ScriptClient, watcher: ScriptClient): Promise<void> {
  for (const name of NAMES) await owner.request(create(`/x/${name}`, name, { flags: 1 }));
  await owner.request(create('/x/owned/n-', '', { flags: 3 }), exists('/x', true));
  for (const name of NAMES) await watcher.request(exists(`/x/${name}`, true));
  await watcher.request(getChildren('/x', true), getChildren('/x/owned', true), getChildren('/x/Aa', true));
}
