import { quotedPath } from '../common/excerpt';
import { configProviders, PlaceholderError, type ConfigProvider } from './configProviders';
import { isSecretProperty } from './misplacedSecrets';
import { isSecretSetting, isSettingName } from './propertyNames';

const PLACEHOLDER = /\$\{([^{}]+)\}/g;
/** Splits `path:key` or `key`. The colon of a Windows drive, as in `C:/secrets:key`, belongs to the path. */
const PATH_AND_KEY = /^(?:((?:[a-z]:[\\/])?[^:]*):)?(.*)$/is;
/**
 * The maximum number of characters that `${provider:path:key}` placeholders may insert into one setting's value. It is
 * enough for the largest key store or trust store in PEM format.
 */
const MAX_INSERTED_CHARACTERS = 4 << 20;

export const PLACEHOLDER_ADVICE =
  'only placeholders such as ${env:NAME}, with a provider in config.providers, are replaced';

/** The result of replacing the placeholders in one setting. */
export interface PlaceholderOutcome {
  /**
   * True if a config provider supplied part of the value. Providers often supply secrets, so errors do not show such a
   * value, even if the setting is not normally secret.
   */
  readonly isReplaced: boolean;
  readonly problem?: string;
  readonly warning?: string;
}

export interface ReplacedProperties {
  readonly properties: ReadonlyMap<string, unknown>;
  /**
   * The result of replacing the placeholders in each setting, keyed by the name that the user wrote. Problems are
   * returned instead of thrown, so that the caller can ignore them for settings that are not used.
   */
  readonly outcomes: ReadonlyMap<string, PlaceholderOutcome>;
}

/**
 * Replaces `${provider:key}` and `${provider:path:key}` in the values of settings. It is an error if a provider cannot
 * resolve a placeholder. The Java clients leave such a placeholder in the value instead, which is dangerous. If it is
 * in `group.id`, for example, unrelated applications can end up in the same group.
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
  // A password may happen to contain text that looks like a placeholder. In a secret setting, a placeholder with an
  // unknown provider is therefore kept as it is, and the warning does not quote it.
  const isSecret = isSecretSetting(name) || isSecretProperty(name, value);
  let inserted = 0;
  let kept: string | undefined;
  const text = value.replace(PLACEHOLDER, (placeholder, content: string) => {
    const [providerName = '', ...parts] = content.split(':');
    const provider = parts.length > 0 ? providers.get(providerName) : undefined;
    if (provider === undefined && (isSecret || parts.length === 0 || providers.size === 0)) {
      kept ??= isSecret ? '${…}' : quotedPath(placeholder);
      return placeholder;
    }
    try {
      if (provider === undefined) throw new PlaceholderError('its provider is not in config.providers');
      const [, path = '', key = ''] = PATH_AND_KEY.exec(parts.join(':')) ?? [];
      const found = provider(path, key);
      inserted += found.length;
      if (inserted > MAX_INSERTED_CHARACTERS) throw new PlaceholderError('the value would exceed 4 MiB');
      return found;
    } catch (error) {
      if (!(error instanceof PlaceholderError)) throw error;
      // In a secret setting, the error shows only the provider's name. The rest of the placeholder may contain a
      // password that the user meant as a default, as in `${env:PASSWORD:default}`.
      const shown = isSecret ? `\${${providerName}:…}` : placeholder;
      throw new PlaceholderError(`cannot replace ${quotedPath(shown)}: ${error.message}`);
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
