import { excerpt } from '../common/excerpt';
import { configProviders, PlaceholderError, type ConfigProvider } from './configProviders';
import { isSecretProperty } from './misplacedSecrets';
import { isSecretSetting, isSettingName } from './propertyNames';

const PLACEHOLDER = /\$\{([^{}]+)\}/g;
/** Enough for the largest store as PEM text. */
const MAX_INSERTED_CHARACTERS = 4 << 20;

export const PLACEHOLDER_ADVICE =
  'only placeholders such as ${env:NAME}, with a provider in config.providers, are replaced';

/** What has become of the placeholders of one setting. */
export interface PlaceholderOutcome {
  /** The value is from a provider, so it may be a secret, whatever the setting is. */
  readonly isReplaced: boolean;
  readonly problem?: string;
  readonly warning?: string;
}

export interface ReplacedProperties {
  readonly properties: ReadonlyMap<string, unknown>;
  /** By the name that was given. An outcome matters only if its setting has an effect. */
  readonly outcomes: ReadonlyMap<string, PlaceholderOutcome>;
}

/**
 * Replaces `${provider:key}` and `${provider:path:key}` in the values of settings. Java keeps a placeholder without a value
 * as it is. Here it is a problem, because applications would share a group of that very name.
 */
export function replacePlaceholders(given: ReadonlyMap<string, unknown>): ReplacedProperties {
  const providers = configProviders(given);
  const properties = new Map(given);
  const outcomes = new Map<string, PlaceholderOutcome>();
  for (const [name, value] of given) {
    if (typeof value !== 'string' || !isSettingName(name)) continue;
    try {
      const { text, ...outcome } = replaced(name, value, providers);
      properties.set(name, text);
      outcomes.set(name, outcome);
    } catch (error) {
      if (!(error instanceof PlaceholderError)) throw error;
      outcomes.set(name, { isReplaced: false, problem: `${name}: ${error.message}` });
    }
  }
  return { properties, outcomes };
}

function replaced(
  name: string,
  value: string,
  providers: ReadonlyMap<string, ConfigProvider>,
): PlaceholderOutcome & { readonly text: string } {
  // A password may contain anything, also what looks like a placeholder.
  const isSecret = isSecretSetting(name) || isSecretProperty(name, value);
  let inserted = 0;
  let kept: string | undefined;
  const text = value.replace(PLACEHOLDER, (placeholder, content: string) => {
    const [providerName = '', ...parts] = content.split(':');
    const provider = parts.length > 0 ? providers.get(providerName) : undefined;
    if (provider === undefined && (isSecret || parts.length === 0 || providers.size === 0)) {
      kept ??= isSecret ? '${…}' : excerpt(placeholder);
      return placeholder;
    }
    try {
      if (provider === undefined) throw new PlaceholderError('its provider is not in config.providers');
      const path = parts.length > 1 ? parts.shift() : undefined;
      const found = provider(path ?? '', parts.join(':'));
      inserted += found.length;
      if (inserted > MAX_INSERTED_CHARACTERS) throw new PlaceholderError('the value would exceed 4 MiB');
      return found;
    } catch (error) {
      if (!(error instanceof PlaceholderError)) throw error;
      // What follows the name of a variable is meant as a default, such as a password.
      const shown = isSecret ? `\${${providerName}:…}` : placeholder;
      throw new PlaceholderError(`cannot replace ${excerpt(shown)}: ${error.message}`);
    }
  });
  return {
    text,
    isReplaced: text !== value,
    ...(kept !== undefined && {
      warning: `${name} contains ${kept}, which is used as it is: ${PLACEHOLDER_ADVICE}.`,
    }),
  };
}
