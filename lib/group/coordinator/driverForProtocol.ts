import type { ConnectorError } from '../../common/errors';
import type { Context } from '../../config/Context';
import type { Driver, DriverParts } from '../Driver';
import { ClassicDriver, type ClassicHooks } from './classic/ClassicDriver';
import { ConsumerDriver } from './consumer/ConsumerDriver';
import { ActiveStreams } from './shared/ActiveStreams';
import { MemberSubscription } from './shared/MemberSubscription';

const HAS_EAGER_LISTENER =
  'it has a rebalance listener, which the consumer protocol would call with only the revoked or newly assigned ' +
  'partitions. Make sure that the listener seeks only those, then set rebalance.protocol=cooperative';

/** Creates the driver for a coordinator group, according to `group.protocol`. */
export function driverForProtocol(context: Context, given: DriverParts, hooks?: ClassicHooks): Driver {
  const { config, logger } = context;
  const { callbacks, handover, runs, trigger } = given;
  const streams = new ActiveStreams({
    streams: () => given.streams,
    limitMs: config['max.poll.interval.ms'],
    onChange: () => trigger('streams-changed'),
  });
  void streams.watch(runs.context.signal);
  const subscription = new MemberSubscription(runs.context, { ...given, streams });
  const onFenced = (error: ConnectorError): void => {
    handover.abandon();
    given.onFenced(error);
  };
  const parts = { ...given, streams, subscription, onFenced };
  const classic = (): Driver => new ClassicDriver(context, parts, hooks);
  const classicBecause = (why: string): Driver => {
    logger.warn(`group.protocol is consumer, but this member uses classic: ${why}`);
    return classic();
  };

  if (config['group.protocol'] === 'classic') return classic();
  if (callbacks.hasListener && config['rebalance.protocol'] !== 'cooperative')
    return classicBecause(HAS_EAGER_LISTENER);
  return new ConsumerDriver(context, parts, classicBecause);
}
