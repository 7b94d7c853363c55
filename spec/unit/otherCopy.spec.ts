import { Registry } from 'prom-client';

import { registerMetrics, ZookeeperConsumerConnector } from '../../lib';
import type { Decoder } from '../../lib/common/types';
import type * as Metrics from '../../lib/registerMetrics';
import type * as OAuth from '../../lib/security/sasl/oauthBearer';
import type * as Decoders from '../../lib/stream/decoders';
import { withPromiseGuards } from '../../lib/stream/decoders';
import { forEachInThread } from '../../lib/stream/thread/forEachInThread';
import { listener, optionsFor, refusal } from './kafka/support/logIn';
import { feed, infoOf, streamOf } from './stream/support/parts';

// A process holds two copies of a module after a hot reload, or if two versions of the package are installed. The main
// entry point is a bundle, so it also has its own copies of the modules that `/admin` uses.
function otherCopyOf(file: string): unknown {
  let copy: unknown;
  jest.isolateModules(() => {
    copy = jest.requireActual(`../../lib/${file}`);
  });
  return copy;
}

it('shares a metrics registry with another copy of the package', async () => {
  const other = otherCopyOf('registerMetrics') as typeof Metrics;
  const connectorOf = (group: string): ZookeeperConsumerConnector =>
    new ZookeeperConsumerConnector({ 'zookeeper.connect': '127.0.0.1:1', 'group.id': group });
  const registry = new Registry();
  const groups = async (): Promise<unknown> =>
    (await registry.metrics()).match(/(?<=^kafka_consumer_records_consumed_total\{group=")\w+/gm);
  const [first, second] = [connectorOf('first'), connectorOf('second')];
  other.registerMetrics(first, registry);
  registerMetrics(second, registry);
  expect(await groups()).toEqual(['first', 'second']);
  await first.shutdown();
  expect(await groups()).toEqual(['second']);
  await second.shutdown();
  expect(await groups()).toBeNull();
});

it('reports a rejected token as a refused login if `oauthBearer` is from another copy', async () => {
  const { oauthBearer } = otherCopyOf('security/sasl/oauthBearer') as typeof OAuth;
  const rejecting = listener(
    { version: 1, mechanism: 'PLAIN' },
    { tokens: 3, mechanisms: { OAUTHBEARER: () => () => Buffer.from('{"status":"invalid_token"}') } },
  );
  const sasl = { ...oauthBearer(() => 'token'), who: 'the login', source: 'the option sasl' };
  const { message } = await refusal(
    rejecting,
    optionsFor({}, { security: { protocol: 'SASL_PLAINTEXT', sasl } }),
  );
  expect(message).toContain('rejects the login with OAUTHBEARER: it did not accept the token');
});

describe('the decoders of another copy', () => {
  const { decoders } = otherCopyOf('stream/decoders') as typeof Decoders;

  it('report a faulty decoder as CONFIG_INVALID, not as a bad message', async () => {
    const { stream } = streamOf({ valueDecoder: decoders.borrowing((bytes) => bytes) });
    feed(infoOf(stream.queue), 1);
    await expect(stream.messages().next()).rejects.toMatchObject({ code: 'CONFIG_INVALID' });
  });

  it('are not wrapped as if the application had written them', () => {
    const { view, copy, utf8, json } = decoders;
    const builtIn: Decoder<unknown>[] = [
      view,
      copy,
      utf8,
      json,
      json(() => true),
      decoders.borrowing(String),
    ];
    for (const valueDecoder of builtIn)
      expect(withPromiseGuards({ valueDecoder }).valueDecoder).toBe(valueDecoder);
  });

  it('include a `view` that `forEachInThread` accepts', async () => {
    const { stream } = streamOf({ valueDecoder: decoders.view });
    // The stream is checked first, so an error about the second argument shows that the stream was accepted.
    await expect(forEachInThread(stream, '')).rejects.toThrow('the path or file URL of a module');
  });
});
