import { compareSides } from './compareSides';
import { limits, protocolOff } from './consumerGroups/limits';
import { mixedGroups } from './consumerGroups/mixedGroups';
import {
  assignments,
  deadlines,
  descriptions,
  epochs,
  restart,
  staticMembers,
  topicChanges,
} from './consumerGroups/newMembers';
import { refusals } from './consumerGroups/refusals';
import { topics } from './consumerGroups/topics';
import { KAFKA_4 } from './releases';

/** Short enough to wait for, and long enough for the few requests of a scene on a busy machine. */
const SESSION_MS = '20000';

describe('groups of KIP-848 on embedded brokers of 4 and real brokers of Kafka 4.0.0', () => {
  describe('with a short session', () => {
    const brokerProperties = {
      'group.consumer.session.timeout.ms': SESSION_MS,
      'group.consumer.min.session.timeout.ms': SESSION_MS,
    };
    compareSides({ ...KAFKA_4, brokerProperties, minResponses: 400 }, [
      ...[topics, descriptions, refusals, assignments, epochs, staticMembers],
      ...[topicChanges, mixedGroups, deadlines, restart],
    ]);
  });

  describe('with limits', () => {
    const brokerProperties = {
      'group.consumer.assignors': 'range',
      'group.consumer.max.size': '2',
      'group.consumer.migration.policy': 'disabled',
    };
    compareSides({ ...KAFKA_4, brokerProperties, minResponses: 10 }, [topics, limits]);
  });

  describe('without the protocol', () => {
    const brokerProperties = { 'group.coordinator.rebalance.protocols': 'classic' };
    compareSides({ ...KAFKA_4, brokerProperties, minResponses: 3 }, [topics, protocolOff]);
  });
});
