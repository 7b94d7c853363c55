const path = require('node:path');

const base = require('../../../jest.config.js');

const rootDir = path.resolve(__dirname, '../../..');
const on = (clusters, project) => ({
  ...project,
  rootDir,
  testEnvironmentOptions: { env: { CLUSTERS: clusters } },
});

/**
 * The jest configuration of the test runner (main.ts). It extends the root configuration with a project that repeats
 * specs on real servers, a reporter that records results, and a sequencer that runs only the files the runner selected.
 */
module.exports = {
  ...base,
  rootDir,
  projects: [
    ...base.projects.map((project) => on('embedded', project)),
    on('real', { ...base.projects[0], displayName: 'real servers' }),
  ],
  reporters: ['default', require.resolve('./reporter.js')],
  testSequencer: require.resolve('./PlannedOrder.js'),
};
