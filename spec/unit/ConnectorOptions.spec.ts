import { ZookeeperConsumerConnector } from '../../lib';
import type { ConnectorConfig, ConnectorOptions, Logger } from '../../lib';
import { connectorErrorOf } from '../support/connectorErrorOf';

const CONFIG: ConnectorConfig = { 'group.id': 'g', 'zookeeper.connect': '127.0.0.1:1' };
const faultsOf = (options: unknown): readonly string[] | undefined => {
  const error = connectorErrorOf(() => new ZookeeperConsumerConnector(CONFIG, options as ConnectorOptions));
  expect(error.code).toBe('CONFIG_INVALID');
  return error.context.faults;
};

describe('the options of a connector', () => {
  it('are optional', () => {
    const { signal } = new AbortController();
    const noop = (): void => undefined;
    const logger: Logger = { debug: noop, info: noop, warn: noop, error: noop };
    const codecs = { gzip: (bytes: Buffer): Buffer => bytes };
    for (const options of [undefined, {}, { logger, signal, codecs }]) {
      expect(new ZookeeperConsumerConnector(CONFIG, options).state).toBe('idle');
    }
  });

  it('are rejected with all problems at once, and with the right name for a misspelt one', () => {
    expect(faultsOf({ loger: console, singal: 5, signal: 5, codec: {}, timeout: 5, codecs: 5 })).toEqual([
      expect.stringMatching(/"loger".*"logger"/),
      expect.stringMatching(/"singal".*"signal"/),
      expect.stringMatching(/"codec".*"codecs"/),
      expect.stringMatching(/"timeout".*logger, signal, codecs, sasl/),
      expect.stringMatching(/^signal .*AbortSignal/),
      expect.stringMatching(/^codecs must be an object/),
    ]);
  });

  it('must have a function as socketFactory', () => {
    expect(faultsOf({ socketFactory: 'proxy' })).toEqual(['socketFactory must be a function, not string']);
  });

  it.each([null, 5, 'x', (): void => undefined])('must be an object, not %p', (options) => {
    expect(faultsOf(options)).toEqual([
      expect.stringMatching(/^the options of the connector must be an object, not /),
    ]);
  });
});

describe('the options of createMessageStreams', () => {
  it('are rejected before anything connects', async () => {
    const connector = new ZookeeperConsumerConnector(CONFIG);
    await expect(
      connector.createMessageStreams({ t: 1 }, { valueDecorder: 5 } as object),
    ).rejects.toMatchObject({
      code: 'CONFIG_INVALID',
      context: { faults: [expect.stringContaining('Did you mean "valueDecoder"?') as string] },
    });
    expect(connector.state).toBe('idle');
    await connector.shutdown();
  });
});

describe('the name of an event', () => {
  it('is rejected if the event does not exist', () => {
    const connector = new ZookeeperConsumerConnector(CONFIG);
    const error = connectorErrorOf(() =>
      connector.on('rebalance:finish' as 'rebalance:finished', () => undefined),
    );
    expect(error.message).toMatch(/"rebalance:finish".*"rebalance:finished"/);
  });
});
