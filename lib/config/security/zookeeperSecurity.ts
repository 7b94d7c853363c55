import type { TlsSettings } from '../../kafka/brokerSecurity';
import { ZOOKEEPER_SETTINGS } from '../settings/zookeeperSettings';
import { expectedText } from '../settingText';
import { addFault, type SecurityInput } from './securityInput';

export interface ZookeeperSecurity {
  readonly tls?: TlsSettings;
}

/** How to connect to ZooKeeper. If it reports faults, its result must not be used. */
export function zookeeperSecurity(input: SecurityInput): ZookeeperSecurity {
  if (input.valueOf('zookeeper.set.acl') === true && !input.isGiven('zookeeper.auth')) {
    const right = expectedText(ZOOKEEPER_SETTINGS['zookeeper.auth']);
    addFault(input, 'zookeeper.set.acl', 'is true, but zookeeper.auth is missing', `${right} there`);
  }
  return {};
}
