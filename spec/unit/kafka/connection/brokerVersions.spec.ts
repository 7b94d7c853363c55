import { brokerAddress } from '../../../../lib/kafka/connection/brokerVersions';
import { BrokerVersionsMemory } from '../../../../lib/kafka/connection/BrokerVersionsMemory';

describe('brokerAddress', () => {
  it.each([
    [{ host: 'kafka-1', port: 9092 }, 'kafka-1:9092'],
    [{ host: '::1', port: 9092 }, '[::1]:9092'],
  ])('formats %p as %s', (broker, address) => {
    expect(brokerAddress(broker)).toBe(address);
  });
});

describe('BrokerVersionsMemory', () => {
  it('identifies brokers by host and port', () => {
    const memory = new BrokerVersionsMemory();
    memory.markNoApiVersions({ id: 1, host: 'a', port: 1 });

    expect(memory.lacksApiVersions({ host: 'a', port: 1 })).toBe(true);
    expect(memory.lacksApiVersions({ host: 'a', port: 2 })).toBe(false);
    memory.forget({ host: 'a', port: 1 });

    expect(memory.lacksApiVersions({ host: 'a', port: 1 })).toBe(false);
  });
});
