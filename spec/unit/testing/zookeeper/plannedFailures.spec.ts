import type { OperationFailure } from '../../../../lib/testing/zookeeper/requests/FailurePlan';
import { keywords } from '../../../support/keywords';
import { OP } from './support/operations';
import { TestEnsemble } from './support/TestEnsemble';

describe('operations with a planned failure', () => {
  it('report how many failures are left, each of which can be cancelled separately', async () => {
    await using zookeeper = await TestEnsemble.start();
    const client = await zookeeper.client();
    const error = async (): Promise<number> => (await client.request(OP.exists, '/', false)).error;
    const first = zookeeper.ensemble.failNext({ code: 'NO_AUTH', times: 2 });
    const second = zookeeper.ensemble.failNext({ code: 'NO_NODE' });
    expect([first.timesLeft, second.timesLeft]).toEqual([2, 1]);
    await expect(error()).resolves.toBe(-102);
    first.cancel();
    await expect(error()).resolves.toBe(-101);
    await expect(error()).resolves.toBe(0);
    expect([first.timesLeft, second.timesLeft]).toEqual([1, 0]);
  });

  it('succeed after the block of a `using` declaration', async () => {
    await using zookeeper = await TestEnsemble.start();
    const client = await zookeeper.client();
    {
      using failure = zookeeper.ensemble.failNext({ code: 'NO_AUTH' });
      expect(failure.timesLeft).toBe(1);
    }
    expect((await client.request(OP.exists, '/', false)).error).toBe(0);
  });

  it.each([/a/g, /\/a/y, /^\/a$/])('match a pattern every time: %s', async (path) => {
    await using zookeeper = await TestEnsemble.start();
    const client = await zookeeper.client();
    zookeeper.ensemble.failNext({ path, code: 'NO_AUTH', times: 3 });
    const errors: number[] = [];
    for (let count = 0; count < 4; count++) errors.push((await client.request(OP.exists, '/a', false)).error);
    expect(errors).toEqual([-102, -102, -102, -101]);
  });

  it.each<[string, object | null | string, string]>([
    ['null', null, 'failure … an object … not null'],
    ['a string', 'NO_AUTH', 'failure … an object'],
    ['a misspelled operation', { operation: 'crate' }, 'operation … "crate" … "create"'],
    ['an unknown operation', { operation: 'X' }, 'operation must be "create", "delete", "exists", "get", '],
    ['no code', {}, 'code must be "SYSTEM_ERROR", "RUNTIME_INCONSISTENCY", '],
    ['a misspelled code', { code: 'NO_NODES' }, 'code … "NO_NODES" … "NO_NODE"'],
    ['a number for its code', { code: -110 }, `code … the error's name, "NODE_EXISTS" … not -110`],
    ['an unknown number', { code: 5 }, 'or "RECONFIG_DISABLED" … not 5'],
    ['an unknown name', { op: 'create' }, 'unknown … "op" in failure … "operation"'],
    ['a path that is not a string', { path: 5 }, 'path … string or a RegExp … not 5'],
    ['a path that is not complete', { path: 'a' }, 'path … full path, such as "/consumers" … not "a"'],
    ['no times', { times: 0 }, 'times … at least 1 … not 0'],
    ['times as a string', { times: '1' }, 'times … at least 1 … not "1"'],
  ])('are refused with the valid values: %s', async (_, given, message) => {
    await using zookeeper = await TestEnsemble.start();
    const isPart = typeof given === 'object' && given !== null && Object.keys(given).length > 0;
    const failure = (isPart ? { code: 'NO_AUTH', ...given } : given) as OperationFailure;
    expect(() => zookeeper.ensemble.failNext(failure)).toThrow(TypeError);
    expect(() => zookeeper.ensemble.failNext(failure)).toThrow(/^failNextOperation: /);
    expect(() => zookeeper.ensemble.failNext(failure)).toThrow(keywords(message));
  });
});
