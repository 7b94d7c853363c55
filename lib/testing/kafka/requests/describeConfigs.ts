/*
 * Handles DescribeConfigs, versions 1 to 4. Embedded brokers support it only for Kafka 4 and only for groups, and every
 * group reports the broker defaults. Not implemented: other resource types (they are rejected), share group settings,
 * config documentation, authorization and quotas.
 */
import { DESCRIBE_CONFIGS, GROUP_RESOURCE } from '../../../kafka/protocol/describeConfigs';
import type { Api } from '../protocol/Api';
import { INVALID_REQUEST } from '../protocol/errorCodes';
import { ONLY_IN_4 } from '../protocol/Generation';
import { requestHandler } from './RequestHandler';

export const describeConfigs = {
  ...DESCRIBE_CONFIGS,
  oldest: { '4': 1 },
  newest: { ...ONLY_IN_4, '4': 4 },
} satisfies Api<unknown, never>;

/** The group configs that can be described. Each value comes from the broker property "group.<name>". */
const GROUP_SETTINGS = ['consumer.session.timeout.ms', 'consumer.heartbeat.interval.ms'];
const SOURCE_DEFAULT = 5;
const TYPE_INT = 3;

export const describeConfigsHandler = requestHandler(describeConfigs, {
  respond: ({ resources, includeSynonyms }, { cluster }) => ({
    results: resources.map(({ configurationKeys, ...resource }) => {
      const refused = (errorMessage: string) => ({ ...resource, errorCode: INVALID_REQUEST, errorMessage });
      if (resource.resourceType !== GROUP_RESOURCE) return refused('Embedded brokers describe only groups.');
      if (resource.resourceName === '') return refused('The group has no name.');
      const wanted = configurationKeys ?? [];
      const names = GROUP_SETTINGS.filter((name) => wanted.length === 0 || wanted.includes(name));
      return {
        ...resource,
        configs: names.map((name) => {
          const value = cluster.property(`group.${name}`);
          const synonyms = includeSynonyms ? [{ name, value, source: SOURCE_DEFAULT }] : [];
          return { name, value, configSource: SOURCE_DEFAULT, synonyms, configType: TYPE_INT };
        }),
      };
    }),
  }),

  fail: ({ resources }, errorCode) => ({
    results: resources.map(({ resourceType, resourceName }) => ({ errorCode, resourceType, resourceName })),
  }),
});
