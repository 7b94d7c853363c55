import { resolveConfig } from '../../../lib/config/resolveConfig';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { withKeywords } from '../../support/keywords';

const COORDINATOR = { 'group.id': 'g', 'bootstrap.servers': 'h1:9092', 'group.membership': 'coordinator' };
const CONSUMER = { 'group.protocol': 'consumer', 'group.remote.assignor': 'range' };

describe('The settings of the consumer protocol', () => {
  it.each([
    ['CONSUMER', 'consumer'],
    [' Classic ', 'classic'],
    ['', 'classic'],
    [' ', 'classic'],
  ])('take group.protocol="%s" as %s', (given, protocol) => {
    expect(resolveConfig({ ...COORDINATOR, 'group.protocol': given })).toMatchObject({
      config: { 'group.protocol': protocol },
      warnings: [],
    });
  });

  it('leave the choice to the brokers if group.remote.assignor is blank', () => {
    const { config } = resolveConfig({ ...COORDINATOR, ...CONSUMER, 'group.remote.assignor': ' ' });
    expect(config['group.remote.assignor']).toBeUndefined();
  });

  it('refuse an unknown group.protocol, and list the valid values', () => {
    const error = connectorErrorOf(() => resolveConfig({ ...COORDINATOR, 'group.protocol': 'share' }));
    expect(error.context.faults).toEqual([withKeywords('group.protocol: … share … classic … consumer')]);
  });

  it('cause no warning with rebalance.protocol=cooperative or the settings for the fallback to classic', () => {
    const others = {
      'rebalance.protocol': 'cooperative',
      'partition.assignment.strategy': 'range',
      'session.timeout.ms': 6_000,
      'heartbeat.interval.ms': 1_000,
    };
    expect(resolveConfig({ ...COORDINATOR, ...CONSUMER, ...others })).toMatchObject({
      config: CONSUMER,
      warnings: [],
    });
  });

  it('refuse group.protocol=cooperative, and suggest cooperative-sticky', () => {
    const error = connectorErrorOf(() => resolveConfig({ ...COORDINATOR, 'group.protocol': 'cooperative' }));
    expect(error.context.faults).toEqual([
      withKeywords('group.protocol: … "cooperative" … cooperative-sticky'),
    ]);
  });

  it.each([
    [{ 'group.remote.assignor': 'range' }, 'group.remote.assignor … no effect … classic'],
    [{ ...CONSUMER, 'rebalance.protocol': 'eager' }, 'rebalance.protocol=eager … no effect … consumer'],
  ])('warn of %j', (settings, warning) => {
    expect(resolveConfig({ ...COORDINATOR, ...settings }).warnings).toEqual([withKeywords(warning)]);
  });

  it.each(['zookeeper', 'migrating', 'none'])(
    'have no effect with group.membership=%s, and cause a warning',
    (membership) => {
      const settings = { ...COORDINATOR, 'zookeeper.connect': 'h1:2181', 'group.membership': membership };
      expect(resolveConfig({ ...settings, ...CONSUMER })).toMatchObject({
        config: { 'group.protocol': 'classic', 'group.remote.assignor': undefined },
        warnings: [withKeywords(`group.protocol … group.remote.assignor … no effect … ${membership}`)],
      });
    },
  );
});
