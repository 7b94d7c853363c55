import { create, EPHEMERAL, OP, OPEN_ACL, part, parts, remove, set } from './support/operations';
import type { RawClient } from './support/RawClient';
import { TestEnsemble } from './support/TestEnsemble';

describe.each(['3.4', '3.8'] as const)('watches of ZooKeeper %s', (release) => {
  let zookeeper: TestEnsemble;
  let client: RawClient;
  let other: RawClient;

  beforeEach(async () => {
    zookeeper = await TestEnsemble.start({ release });
    client = await zookeeper.client();
    other = await zookeeper.client();
  });

  afterEach(() => zookeeper[Symbol.asyncDispose]());

  /** All events so far: the response comes after everything that was sent before. */
  async function eventsOf(watching: RawClient): Promise<string[]> {
    await watching.request(OP.sync, '/');
    return watching.timeline.filter((entry) => !entry.startsWith('response'));
  }

  it("the event of the client's own change comes before the response", async () => {
    await create(client, '/a');
    await client.request(OP.getData, '/a', true);
    await set(client, '/a', 'x');
    expect(client.timeline).toEqual(['response 1', 'response 2', 'changed /a', 'response 3']);
  });

  it('the event comes before a response that shows the change', async () => {
    await create(other, '/a');
    await client.request(OP.getData, '/a', true);
    const changed = set(other, '/a', 'x');
    const read = client.request(OP.getData, '/a', false);
    await changed;
    const shows = (await read).body.text() === 'x';
    const events = client.timeline.slice(0, client.timeline.indexOf('response 2'));
    expect(events.includes('changed /a')).toBe(shows);
    expect(await eventsOf(client)).toEqual(['changed /a']);
  });

  it('a watch fires once', async () => {
    await create(client, '/a');
    await client.request(OP.getData, '/a', true);
    await client.request(OP.exists, '/a', true);
    await set(other, '/a', '1');
    await set(other, '/a', '2');
    expect(await eventsOf(client)).toEqual(['changed /a']);
  });

  it('a missing node can be watched', async () => {
    await client.request(OP.exists, '/a', true);
    await create(other, '/a');
    expect(await eventsOf(client)).toEqual(['created /a']);
  });

  it('a read that fails leaves no watch', async () => {
    await client.request(OP.getData, '/a', true);
    await client.request(OP.getChildren, '/a', true);
    await create(other, '/a');
    expect(await eventsOf(client)).toEqual([]);
  });

  it('children are watched separately from data', async () => {
    await create(client, '/a');
    await client.request(OP.getChildren, '/a', true);
    await set(other, '/a', 'x');
    expect(await eventsOf(client)).toEqual([]);
    await create(other, '/a/b');
    expect(await eventsOf(client)).toEqual(['children /a']);
  });

  it('a creation is reported for the node, then for its parent', async () => {
    await client.request(OP.getChildren2, '/', true);
    await client.request(OP.exists, '/a', true);
    await create(other, '/a');
    expect(await eventsOf(client)).toEqual(['created /a', 'children /']);
  });

  it('a client that watches data and children of a deleted node gets one event for it, and then that of the parent', async () => {
    await create(client, '/a');
    await client.request(OP.getData, '/a', true);
    await client.request(OP.getChildren, '/a', true);
    await client.request(OP.getChildren, '/', true);
    await remove(other, '/a');
    expect(await eventsOf(client)).toEqual(['deleted /a', 'children /']);
  });

  it('the events of a multi come in its order, and before the response', async () => {
    await create(client, '/a');
    for (const path of ['/a', '/b', '/c']) await client.request(OP.exists, path, true);
    await client.request(
      OP.multi,
      parts(
        part(OP.create, '/c', '', OPEN_ACL, 0),
        part(OP.setData, '/a', 'x', -1),
        part(OP.create, '/b', '', OPEN_ACL, 0),
      ),
    );
    expect(client.timeline.slice(4)).toEqual(['created /c', 'changed /a', 'created /b', 'response 5']);
  });

  it('a multi that fails causes no events', async () => {
    await create(client, '/a');
    await client.request(OP.getData, '/a', true);
    await other.request(OP.multi, parts(part(OP.setData, '/a', 'x', -1), part(OP.delete, '/missing', -1)));
    expect(await eventsOf(client)).toEqual([]);
  });

  it('the end of a session reports its ephemeral nodes, in the order of Java hash sets', async () => {
    const names = ['k0', 'k757', 'k514', 'k271', 'k28', 'k785', 'k542', 'k299', 'k56', 'k813'];
    for (const name of names) await create(other, `/${name}`, { flags: EPHEMERAL });
    for (const name of names) await client.request(OP.exists, `/${name}`, true);
    await other.request(OP.closeSession);
    // As both releases report it.
    const order = ['k542', 'k299', 'k0', 'k28', 'k271', 'k813', 'k757', 'k514', 'k56', 'k785'];
    expect(await eventsOf(client)).toEqual(order.map((name) => `deleted /${name}`));
  });

  it('a session gets the events of its own nodes before the response to its end', async () => {
    await create(client, '/e', { flags: EPHEMERAL });
    await client.request(OP.exists, '/e', true);
    await client.request(OP.closeSession);
    expect(client.timeline.slice(2)).toEqual(['deleted /e', 'response 3']);
    await client.ended();
  });

  it('watches end with their connection, but the session can restore them', async () => {
    const first = await zookeeper.connect();
    await create(first.client, '/a');
    await first.client.request(OP.getData, '/a', true);
    await first.client.disconnect();
    const { sessionId, password } = first.connected;
    const again = await zookeeper.client(1, { sessionId, password });
    await set(other, '/a', 'x');
    expect(await eventsOf(again)).toEqual([]);
  });
});
