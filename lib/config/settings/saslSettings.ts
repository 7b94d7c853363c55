import { faultOf } from '../../util/parseFault';
import { parseJaasConfig } from '../security/jaasConfig';
import type { Settings } from '../settingTypes';

/** How this client logs in to the brokers. */
export const SASL_SETTINGS = {
  'sasl.mechanism': {
    type: 'choice',
    choices: ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'],
    default: 'none',
    hints: {
      GSSAPI: 'Kerberos, the default of the JVM, is not supported',
      OAUTHBEARER: 'login with a token is not supported',
    },
    doc: 'How to log in. Required if `security.protocol` is `SASL_PLAINTEXT` or `SASL_SSL`. GSSAPI (Kerberos), the default of the JVM, is not supported.',
    source: 'org.apache.kafka.common.config.SaslConfigs',
  },
  'sasl.jaas.config': {
    type: 'string',
    default: 'none',
    secret: true,
    expected:
      'org.apache.kafka.common.security.plain.PlainLoginModule (or ….scram.ScramLoginModule) required username="…" password="…";',
    fault: faultOf(parseJaasConfig),
    doc: 'User name and password of the login, in the syntax of the JVM. Required if `security.protocol` is `SASL_PLAINTEXT` or `SASL_SSL`. Use PlainLoginModule for PLAIN and ScramLoginModule for the SCRAM mechanisms.',
    source: 'org.apache.kafka.common.config.SaslConfigs',
  },
} as const satisfies Settings;
