import { areExtensions } from '../../security/sasl/OAuthToken';
import { warnNoEffect, type SecurityInput } from './securityInput';

/**
 * The names of librdkafka's OAuth settings. In a properties file that several clients share, they may be meant for
 * another client. So if our login is configured in another way, they are ignored with a warning, and cause no error.
 */
export const LIBRDKAFKA = {
  clientId: 'sasl.oauthbearer.client.id',
  clientSecret: 'sasl.oauthbearer.client.secret',
  extensions: 'sasl.oauthbearer.extensions',
  caLocation: 'https.ca.location',
  caText: 'https.ca.pem',
} as const;

/** Warns that these settings have no effect, if they are set. */
export function ignoreLibrdkafka(input: SecurityInput, why: string, names = Object.values(LIBRDKAFKA)): void {
  const given = names.filter((name) => input.valueOf(name) !== undefined);
  if (given.length > 0) warnNoEffect(input, given, why);
}

/** Reads `sasl.oauthbearer.extensions`. As in librdkafka, `\,` is a comma within a value. */
export function librdkafkaExtensions(input: SecurityInput): Record<string, string> {
  const pairs = (input.valueOf(LIBRDKAFKA.extensions) ?? '')
    .split(/(?<!\\),/)
    .filter((pair) => pair.trim() !== '')
    .map((pair): [string, string] => {
      const [name = '', ...value] = pair.replaceAll('\\,', ',').split('=');
      return [name.trim(), value.join('=').trim()];
    });
  const extensions = Object.fromEntries(pairs);
  if (areExtensions(extensions)) return extensions;
  const why =
    'each item must be name=value, with a name of letters, other than "auth", and a value of printable ASCII';
  warnNoEffect(input, [LIBRDKAFKA.extensions], why);
  return {};
}
