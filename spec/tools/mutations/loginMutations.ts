import type { Mutation } from './mutation';

/** Faults that make servers reject correct credentials. */
export const LOGIN_MUTATIONS: readonly Mutation[] = [
  {
    fault: 'a DIGEST-MD5 login sends a wrong digest',
    edits: [
      { file: 'lib/security/sasl/digestMd5Login.ts', find: "digest('AUTHENTICATE')", replace: "digest('')" },
    ],
    spec: {
      file: 'real/security/zookeeperLogins.ci.spec.ts',
      test: 'ZooKeeper 3.8 that requires SASL accepts the user with a latin password, who cannot change the nodes of others',
    },
  },
  {
    fault: 'a Kerberos login asks for a wrong service name',
    edits: [{ file: 'lib/security/sasl/kerberosLogin.ts', find: "? '/' : '@'", replace: "? '@' : '/'" }],
    spec: {
      file: 'unit/security/sasl/kerberosLogin.ci.spec.ts',
      test: 'A Kerberos login sends a broker the ticket for kafka@localhost',
    },
  },
];
