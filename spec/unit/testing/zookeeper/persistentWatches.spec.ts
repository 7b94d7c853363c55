import { create, OP, remove, set } from './support/operations';
import type { RawClient } from './support/RawClient';
import { TestEnsemble } from './support/TestEnsemble';

describe('persistent watches of ZooKeeper 3.8', () => {
  let zookeeper: TestEnsemble;
  let client: RawClient;
  let other: RawClient;

  beforeEach(async () => {
    zookeeper = await TestEnsemble.start();
    client = await zookeeper.client();
    other = await zookeeper.client();
    await create(other, '/a');
  });

  afterEach(() => zookeeper[Symbol.asyncDispose]());

  async function changeAll(): Promise<void> {
    await set(other, '/a', '1');
    await create(other, '/a/b');
    await set(other, '/a/b', '2');
    await remove(other, '/a/b');
    await set(other, '/a', '3');
    await client.request(OP.sync, '/');
  }

  it('a persistent watch reports every change of a node and its children', async () => {
    expect((await client.request(OP.addWatch, '/a', 0)).body.int()).toBe(0);
    await changeAll();
    expect(client.timeline).toEqual([
      'response 1',
      'changed /a',
      'children /a',
      'children /a',
      'changed /a',
      'response 2',
    ]);
  });

  it('a recursive watch reports every change below a node', async () => {
    await client.request(OP.addWatch, '/a', 1);
    await changeAll();
    expect(client.timeline).toEqual([
      'response 1',
      'changed /a',
      'created /a/b',
      'changed /a/b',
      'deleted /a/b',
      'changed /a',
      'response 2',
    ]);
  });

  it('are restored with op code 105, and report later changes', async () => {
    await client.request(OP.setWatches2, 0n, [], [], [], ['/p'], ['/a']);
    await changeAll();
    expect(client.timeline).toContain('created /a/b');
    await create(other, '/p');
    await client.request(OP.sync, '/');
    expect(client.timeline).toContain('created /p');
  });

  it('can be removed by type', async () => {
    await client.request(OP.getData, '/a', true);
    await client.request(OP.getChildren, '/a', true);
    expect((await client.request(OP.checkWatches, '/a', 1)).error).toBe(0);
    expect((await client.request(OP.removeWatches, '/a', 1)).error).toBe(0);
    expect((await client.request(OP.removeWatches, '/a', 1)).error).toBe(-121);
    expect((await client.request(OP.checkWatches, '/a', 3)).error).toBe(0);
    expect((await client.request(OP.removeWatches, '/a', 3)).error).toBe(0);
    expect((await client.request(OP.checkWatches, '/a', 3)).error).toBe(-121);
    await changeAll();
    expect(client.timeline.filter((entry) => !entry.startsWith('response'))).toEqual([]);
  });

  it('have known modes and types', async () => {
    expect((await client.request(OP.addWatch, '/a', 2)).error).toBe(-5);
    expect((await client.request(OP.removeWatches, '/a', 4)).error).toBe(-5);
  });
});
