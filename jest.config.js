const { availableParallelism } = require('node:os');

/**
 * Only ends what hangs: a machine that is busy with others takes many times as long as a quiet one, and the first run on a
 * machine resolves the jars of the real clusters.
 */
const TEST_LIMIT_MS = 600_000;

const common = {
  roots: ['<rootDir>/lib', '<rootDir>/spec'],
  testEnvironment: '<rootDir>/spec/tools/runner/environment.ts',
  transform: {
    '^.+\\.ts$': ['@swc/jest', { jsc: { target: 'es2022', parser: { syntax: 'typescript' } } }],
  },
};

/** `npx jest` runs the first tier of spec/tools/runner/tiers.ts, and `npx jest PATH` runs specs of any tier. */
module.exports = {
  projects: [
    {
      ...common,
      testMatch: ['<rootDir>/spec/**/*.spec.ts'],
      testPathIgnorePatterns: ['<rootDir>/spec/package/'],
    },
    {
      ...common,
      displayName: 'package',
      testMatch: ['<rootDir>/spec/package/*.spec.ts'],
      globalSetup: '<rootDir>/spec/package/support/pack.ts',
    },
  ],
  testSequencer: '<rootDir>/spec/tools/runner/FirstTier.js',
  testResultsProcessor: '<rootDir>/spec/tools/runner/failIfNoneRan.js',
  testTimeout: TEST_LIMIT_MS,
  // Most specs wait more than they compute.
  maxWorkers: Math.min(12, 2 * availableParallelism()),
  // Also makes jest use a worker for a single file, so that a leak cannot keep jest itself alive.
  workerIdleMemoryLimit: '600MB',
  // A worker on a busy machine needs more than jest's 500 ms to exit. The environment finds real leaks.
  workerGracefulExitTimeout: 10_000,
  collectCoverageFrom: ['lib/**/*.ts'],
  coverageProvider: 'v8',
  coverageReporters: ['text-summary', 'html'],
};
