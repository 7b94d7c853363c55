import { excerpt } from '../common/excerpt';
import { configProviders, PlaceholderError, type ConfigProvider } from './configProviders';
import { isSecretProperty } from './misplacedSecrets';
import { isSecretSetting, isSettingName } from './propertyNames';

const PLACEHOLDER = /\$\{([^{}]+)\}/g;
/**
 * The limit on the text that placeholders may insert into one value. It is enough for the largest key or trust store in
 * PEM.
 */
const MAX_INSERTED_CHARACTERS = 4 << 20;

export const PLACEHOLDER_ADVICE =
  'only placeholders such as ${env:NAME}, with a provider in config.providers, are replaced';

/** The result of replacing the placeholders in one setting. */
export interface PlaceholderOutcome {
  /**
   * True if a provider supplied part of the value. The value is then treated as a possible secret, whichever setting it
   * is.
   */
  readonly isReplaced: boolean;
  readonly problem?: string;
  readonly warning?: string;
}

export interface ReplacedProperties {
  readonly properties: ReadonlyMap<string, unknown>;
  /**
   * The outcome for each setting, keyed by the name that the user wrote. Outcomes of settings without effect are not
   * reported.
   */
  readonly outcomes: ReadonlyMap<string, PlaceholderOutcome>;
}

/**
 * Replaces `${provider:key}` and `${provider:path:key}` in the values of settings. Java leaves an unresolved
 * placeholder in the value. Here it is an error, because unrelated applications could otherwise join one group that is
 * named after the placeholder.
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
  // A password may contain text that only looks like a placeholder, so secrets are neither rejected for it nor quoted.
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
      // In a secret, show only the provider's name. The user may have put a default password after the variable's name.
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
