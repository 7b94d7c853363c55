import { excerpt } from '../../common/excerpt';
import type { PasswordSettings, SaslMechanism } from '../../security/connectionSecurity';
import { BROKER_SECTION, JAAS_FILE, jaasSection, type JaasKey } from './jaasFile';
import { parseJaasEntry, type JaasEntry } from './jaasSyntax';
import { KERBEROS_LOGIN_MODULE } from './kerberosCredentials';
import { addProblem, type SecurityInput } from './securityInput';

const SCRAM_LOGIN_MODULE = 'org.apache.kafka.common.security.scram.ScramLoginModule';

/** The Java login module that a JAAS entry must name for each SASL mechanism. */
const MODULES = {
  GSSAPI: KERBEROS_LOGIN_MODULE,
  OAUTHBEARER: 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule',
  PLAIN: 'org.apache.kafka.common.security.plain.PlainLoginModule',
  'SCRAM-SHA-256': SCRAM_LOGIN_MODULE,
  'SCRAM-SHA-512': SCRAM_LOGIN_MODULE,
} as const;

const LOGIN_OPTIONS = ['username', 'password'] as const;

export interface BrokerEntry extends JaasEntry {
  readonly setting: JaasKey;
}

/**
 * Returns the JAAS entry for brokers, from `sasl.jaas.config` or else from the KafkaClient section of the JAAS file.
 * Returns undefined if a problem was reported, by this call or an earlier one.
 */
export function brokerEntry(input: SecurityInput, mechanism: keyof typeof MODULES): BrokerEntry | undefined {
  const expectedModule = MODULES[mechanism];
  const setting = (['sasl.jaas.config', JAAS_FILE] as const).find((name) => input.isGiven(name));
  if (setting === undefined) {
    const wrong = `is missing${input.hintFor('sasl.jaas.config')}, but security.protocol requires it`;
    const entry = `${expectedModule} required username="…" password="…";`;
    addProblem(input, 'sasl.jaas.config', wrong, `sasl.username and sasl.password, or ${entry}`);
    return undefined;
  }
  const entries = entriesIn(input, setting);
  if (entries === undefined) return undefined;
  const entry =
    entries.find(({ module }) => module === expectedModule) ??
    // As in Java, the PLAIN mechanism also accepts a user name and password from ScramLoginModule.
    entries.find(({ module }) => mechanism === 'PLAIN' && module === SCRAM_LOGIN_MODULE);
  if (entry !== undefined) return { ...entry, setting };
  const [other] = entries;
  const wrong = other ? wrongModule(input, other.module) : 'the file has no login in a section KafkaClient';
  addProblem(input, setting, wrong, expectedInstead(input, other) ?? expectedModule);
  return undefined;
}

/**
 * Suggests a value for `sasl.mechanism` when the JAAS entry's login module does not match the current mechanism.
 * Returns undefined if the user has set `sasl.mechanism` explicitly, because the mistake is then more likely in the
 * JAAS entry.
 */
function expectedInstead(input: SecurityInput, entry: JaasEntry | undefined): string | undefined {
  const fitting = Object.entries(MODULES).filter(([, module]) => module === entry?.module);
  if (input.isGiven('sasl.mechanism') || fitting.length === 0) return undefined;
  return fitting.map(([mechanism]) => `sasl.mechanism=${mechanism}`).join(' or ');
}

function entriesIn(input: SecurityInput, setting: JaasKey): readonly JaasEntry[] | undefined {
  if (setting === JAAS_FILE) return jaasSection(input, BROKER_SECTION);
  const text = input.valueOf(setting);
  return text === undefined ? undefined : [parseJaasEntry(text)];
}

function wrongModule(input: SecurityInput, module: string): string {
  if (Object.values<string>(MODULES).includes(module)) {
    const mechanism =
      input.valueOf('sasl.mechanism') ?? `missing${input.hintFor('sasl.mechanism')}, which means GSSAPI`;
    return `the login module is ${module}, but sasl.mechanism is ${mechanism}`;
  }
  // Show the name only if it looks like a login module, because other text may be a misplaced password.
  const shown = /^[\w.$]+LoginModule$/.test(module) ? ` ${excerpt(module)}` : '';
  return `the login module${shown} is not supported, but the option sasl can replace it`;
}

/**
 * Reads the credentials from an entry of PlainLoginModule or ScramLoginModule. If it adds to `input.problems`, the
 * result must not be used.
 */
export function passwordSettings(
  input: SecurityInput,
  mechanism: SaslMechanism,
  entry: BrokerEntry,
): PasswordSettings {
  const { setting, options } = entry;
  const wrong = passwordProblem(entry);
  if (wrong !== undefined) addProblem(input, setting, wrong, 'username="…" password="…"');
  const others = options.size - LOGIN_OPTIONS.length;
  if (others > 0) {
    input.warnings.push(
      `${setting} contains options other than username and password (${others}), which have no effect.`,
    );
  }
  const repeated = LOGIN_OPTIONS.filter((name) => entry.repeated.has(name));
  if (repeated.length > 0) {
    input.warnings.push(
      `${setting} contains ${repeated.join(' and ')} more than once; as in Java, the last value is used.`,
    );
  }
  return {
    mechanism,
    username: options.get('username') ?? '',
    password: options.get('password') ?? '',
    setting,
  };
}

function passwordProblem({ module, options }: JaasEntry): string | undefined {
  if (module === SCRAM_LOGIN_MODULE && options.get('tokenauth')?.toLowerCase() === 'true') {
    return 'it uses a delegation token (tokenauth), which is not supported';
  }
  for (const name of LOGIN_OPTIONS) {
    const value = options.get(name);
    if (value === undefined) return `the ${name} is missing`;
    if (value === '') return `the ${name} is empty`;
    if (value.includes('\0')) return `the ${name} contains the character U+0000, which cannot be sent`;
  }
  return undefined;
}
