import { setMaxListeners } from 'node:events';

import { ConnectorError } from '../../../lib/common/errors';
import type { LogPlace } from '../../../lib/common/partitionArguments';
import { lookUpOffset, offsetsOf } from '../../../lib/fetch/lookUpOffset';
import { clusterOf, contextOf, values } from './support/parts';
import { ScriptedBroker } from './support/ScriptedBroker';

const AT = { topic: 'orders', partition: 0 };
const NOT_FOUND = new ConnectorError('BROKER_UNREACHABLE', 'no offset', { broker: 'b:1', brokerCode: 0 });

/** Looks up the time 100 in a log of these timestamps. `before` may change the log, or fail the request. */
async function lookUp(
  log: number[],
  before: (request: number) => ConnectorError | undefined,
): Promise<number | ConnectorError> {
  const offsetAt = (place: LogPlace): number => {
    if (typeof place === 'number') return log.findIndex((timestamp) => timestamp >= place);
    return place === 'largest' ? log.length : 0;
  };
  let requests = 0;
  const result = await lookUpOffset(AT, 100, {
    version: () => 1,
    list: (_, place) => {
      const error = before(requests++);
      const offset = offsetAt(place);
      return Promise.resolve(error ?? (offset < 0 ? NOT_FOUND : { offset, leaderEpoch: 0 }));
    },
  });
  return ConnectorError.is(result) ? result : result.offset;
}

describe('lookUpOffset, for a time', () => {
  describe.each([[[]], [[10, 20]]])('in the log %j', (old: number[]) => {
    it.each([0, 1, 2, 3])('does not skip a message that arrives before request %d', async (arrival) => {
      const log = [...old];
      const offset = await lookUp(log, (request) => {
        if (request === arrival) log.push(200);
        return undefined;
      });
      expect(offset).toBe(old.length);
    });
  });

  it.each([0, 1, 2, 3])('does not take a lost leader in request %d for a result', async (failing) => {
    const lost = new ConnectorError('BROKER_UNREACHABLE', 'no leader', { brokerCode: 0 });
    expect(await lookUp([], (request) => (request === failing ? lost : undefined))).toBe(lost);
  });
});

describe('lookUpOffset, in a cluster', () => {
  it('looks up many offsets at once, and fails without a leader, after an error, and when it is stopped', async () => {
    await using broker = await ScriptedBroker.start();
    broker.produce('orders', 0, ...values(9));
    broker.log('orders', 0).deleteBelow(4);
    broker.log('orders', 1).listErrorCode = 6;
    const cluster = clusterOf([broker]);
    const stopping = new AbortController();
    setMaxListeners(Infinity, stopping.signal); // as a connector does
    const source = offsetsOf(contextOf({ signal: stopping.signal }), cluster);
    try {
      const many = await Promise.all(Array.from({ length: 20 }, () => lookUpOffset(AT, 'smallest', source)));
      expect(many).toMatchObject(many.map(() => ({ offset: 4 })));
      expect(await lookUpOffset(AT, 'largest', source)).toMatchObject({ offset: 9 });
      for (const partition of [1, 5])
        expect(await lookUpOffset({ ...AT, partition }, 'largest', source)).toMatchObject({
          code: 'BROKER_UNREACHABLE',
          retriable: true,
        });
      stopping.abort();
      await expect(lookUpOffset(AT, 'smallest', source)).rejects.toMatchObject({ name: 'AbortError' });
    } finally {
      cluster.close();
    }
  });
});
