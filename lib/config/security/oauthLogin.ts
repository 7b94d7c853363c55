import { readFile, stat } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';

import type { DescribedLogin } from '../../security/connectionSecurity';
import { oauthBearer } from '../../security/sasl/oauthBearer';
import { areExtensions } from '../../security/sasl/OAuthToken';
import type { SaslLogin } from '../../security/sasl/SaslExchange';
import { tokenEndpointLogin } from '../../security/sasl/tokenEndpoint';
import { brokerEntry, type BrokerEntry } from './jaasConfig';
import { JAAS_FILE } from './jaasFile';
import { ignoreLibrdkafka, LIBRDKAFKA, librdkafkaExtensions } from './librdkafkaOauth';
import { addProblem, isRefused, type SecurityInput } from './securityInput';
import { tokenEndpointTls } from './tokenEndpointTls';

const ENDPOINT = 'sasl.oauthbearer.token.endpoint.url';
const EXTENSION = 'extension_';
/** The prefix of the settings with which Java's clients log in with a JWT assertion instead of a secret. */
const ASSERTION = 'sasl.oauthbearer.assertion.';
const OWN_TOKENS = 'the option { sasl: oauthBearer(getToken) } in the second argument of the constructor';
const MAX_TOKEN_BYTES = 1 << 20;

/**
 * Maps options of the OAuth login module in a JAAS entry to the equivalent settings of newer Java clients. If both an
 * option and its setting are given, the setting is used.
 */
const CREDENTIALS = {
  clientId: 'sasl.oauthbearer.client.credentials.client.id',
  clientSecret: 'sasl.oauthbearer.client.credentials.client.secret',
  scope: 'sasl.oauthbearer.scope',
} as const;
const REQUIRED = ['clientId', 'clientSecret'] as const;

type Entry = Pick<BrokerEntry, 'setting' | 'options'>;

/**
 * Builds an OAUTHBEARER login from the settings (KIP-768). If it adds to `input.problems`, the result must not be used.
 */
export function oauthLogin(input: SecurityInput): DescribedLogin | undefined {
  const url = endpointUrl(input);
  if (url === undefined) return undefined;
  const hasEntry = input.isGiven('sasl.jaas.config') || input.isGiven(JAAS_FILE);
  const entry: Entry | undefined = hasEntry
    ? brokerEntry(input, 'OAUTHBEARER')
    : { setting: 'sasl.jaas.config', options: new Map() };
  if (entry === undefined) return undefined;
  const isFile = url.protocol === 'file:';
  if (isFile) ignoreLibrdkafka(input, 'the token is read from a file');
  const login = isFile ? fileLogin(url, extensionsOf(input, entry)) : clientLogin(input, entry, url);
  const others =
    !isFile && needsLibrdkafka(input, entry) ? 'the other sasl.oauthbearer settings' : entry.setting;
  return login && { ...login, who: 'the token', source: `${ENDPOINT} and ${others}` };
}

/** Validates the URL of the token endpoint. Error messages never show the URL, because it may contain a password. */
function endpointUrl(input: SecurityInput): URL | undefined {
  if (isRefused(input, ENDPOINT)) return undefined;
  const text = input.valueOf(ENDPOINT);
  if (text === undefined) {
    addProblem(
      input,
      'sasl.mechanism',
      `is OAUTHBEARER, but there is no source of tokens${input.hintFor(ENDPOINT)}`,
      `${ENDPOINT}, or ${OWN_TOKENS}`,
    );
    return undefined;
  }
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !/^(https?|file):$/.test(url.protocol)) {
    addProblem(input, ENDPOINT, 'is not a supported URL', 'one that starts with https:, http: or file:');
    return undefined;
  }
  if (url.username !== '' || url.password !== '') {
    addProblem(input, ENDPOINT, 'contains a login', 'clientId and clientSecret in sasl.jaas.config');
  }
  return url;
}

function fileLogin(url: URL, extensions: Record<string, string>): SaslLogin {
  return oauthBearer(async () => ({ token: await tokenIn(url), extensions }));
}

async function tokenIn(url: URL): Promise<string> {
  const path = fileURLToPath(url);
  const stats = await stat(path);
  if (!stats.isFile() || stats.size > MAX_TOKEN_BYTES)
    throw new Error(`${path} is not a file of at most 1 MiB`);
  return readFile(path, 'utf8');
}

function extensionsOf(input: SecurityInput, { setting, options }: Entry): Record<string, string> {
  const extensions = Object.fromEntries(
    [...options]
      .filter(([name]) => name.startsWith(EXTENSION))
      .map(([name, value]) => [name.slice(EXTENSION.length), value]),
  );
  if (!areExtensions(extensions)) {
    const expected = 'a name of letters, other than "auth", and a value of printable ASCII';
    addProblem(input, setting, `an option ${EXTENSION}… is invalid`, expected);
  }
  return extensions;
}

function javaCredential(
  input: SecurityInput,
  entry: Entry,
  option: keyof typeof CREDENTIALS,
): string | undefined {
  const value = (input.valueOf(CREDENTIALS[option]) ?? entry.options.get(option))?.trim();
  return value === '' ? undefined : value;
}

/** True if Java's settings and the JAAS entry are not enough to request a token. */
function needsLibrdkafka(input: SecurityInput, entry: Entry): boolean {
  return REQUIRED.some((option) => javaCredential(input, entry, option) === undefined);
}

function requiredCredential(
  input: SecurityInput,
  entry: Entry,
  option: (typeof REQUIRED)[number],
): string | undefined {
  const [name, fallback] = [CREDENTIALS[option], LIBRDKAFKA[option]];
  const java = javaCredential(input, entry, option);
  if (java !== undefined)
    ignoreLibrdkafka(input, `${input.isGiven(name) ? name : entry.setting} overrides it`, [fallback]);
  const value = java ?? input.valueOf(fallback)?.trim();
  if (value === undefined && !isRefused(input, name)) {
    const wrong = `the option ${option} is missing, but ${ENDPOINT} requires it`;
    addProblem(
      input,
      entry.setting,
      wrong,
      `OAuthBearerLoginModule with ${option}="…", or ${name}, or ${fallback}`,
    );
  }
  return value;
}

function clientExtensions(input: SecurityInput, entry: Entry): Record<string, string> {
  const inEntry = extensionsOf(input, entry);
  if (needsLibrdkafka(input, entry) && Object.keys(inEntry).length === 0) return librdkafkaExtensions(input);
  const why = `this login takes its extensions from options named ${EXTENSION}NAME in ${entry.setting}`;
  ignoreLibrdkafka(input, why, [LIBRDKAFKA.extensions]);
  return inEntry;
}

function needsAssertion(input: SecurityInput, entry: Entry): boolean {
  const secret = javaCredential(input, entry, 'clientSecret') ?? input.valueOf(LIBRDKAFKA.clientSecret);
  return secret === undefined && [...input.unknown.keys()].some((name) => name.startsWith(ASSERTION));
}

function clientLogin(input: SecurityInput, entry: Entry, url: URL): SaslLogin | undefined {
  if (needsAssertion(input, entry)) {
    const wrong = `this client cannot get its token with a JWT assertion (${ASSERTION}*)`;
    addProblem(input, ENDPOINT, wrong, `a function of yours that fetches the token, in ${OWN_TOKENS}`);
    return undefined;
  }
  const extensions = clientExtensions(input, entry);
  const [clientId, clientSecret] = REQUIRED.map((option) => requiredCredential(input, entry, option));
  const tls = url.protocol === 'https:' ? tokenEndpointTls(input, entry) : undefined;
  if (url.protocol === 'http:')
    ignoreLibrdkafka(input, `${ENDPOINT} does not use https`, [LIBRDKAFKA.caLocation, LIBRDKAFKA.caText]);
  if (url.protocol === 'http:' && !/^(localhost|127(\.\d+){3}|\[::1\])$/.test(url.hostname)) {
    input.warnings.push(`${ENDPOINT} does not use https, so the client secret is sent unencrypted.`);
  }
  if (clientId === undefined || clientSecret === undefined) return undefined;
  const encodesCredentials = input.valueOf('sasl.oauthbearer.header.urlencode') === true;
  const scope = javaCredential(input, entry, 'scope');
  return tokenEndpointLogin({ url, tls, clientId, clientSecret, scope, encodesCredentials, extensions });
}
