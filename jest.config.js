/**
 * Unit and package need nothing but Node. Integration runs on the embedded cluster, or with CLUSTERS=real on real ones. Schedules
 * has a file for each kind. The others start real clusters, members or clients of the JVM (Java and Maven).
 */
const PROJECTS = [
  'unit',
  'package',
  'integration',
  'real',
  'interop',
  'differential',
  'checkers',
  'repository',
];

/**
 * Only ends what hangs: a machine that is busy with others takes many times as long as a quiet one, and the first run on a
 * machine resolves the jars of the real clusters.
 */
const TEST_LIMIT_MS = 600_000;

const common = {
  testEnvironment: 'node',
  transform: {
    '^.+\\.ts$': ['@swc/jest', { jsc: { target: 'es2022', parser: { syntax: 'typescript' } } }],
  },
  injectGlobals: true,
};

const project = (name) => ({
  ...common,
  displayName: name,
  testMatch: [`<rootDir>/spec/${name}/**/*.spec.ts`],
});

module.exports = { projects: PROJECTS.map(project), testTimeout: TEST_LIMIT_MS };
