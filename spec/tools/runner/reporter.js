const { appendFileSync } = require('node:fs');
const path = require('node:path');

/** Adds each file to the `Results` as soon as it has ended. JavaScript, like the sequencers. */
module.exports = class ResultOfEachFile {
  #wanted;

  constructor({ testNamePattern = '' }) {
    this.#wanted = new RegExp(testNamePattern, 'i');
  }

  onTestFileResult({ path: found, context: { config } }, result) {
    const file = path.relative(path.join(config.rootDir, 'spec'), found).replaceAll(path.sep, '/');
    // Jest reports the tests that -t leaves out as pending.
    const unwanted = result.testResults.filter(
      ({ status, fullName }) => status === 'pending' && !this.#wanted.test(fullName),
    );
    const line = JSON.stringify({
      name: `${file} (${config.testEnvironmentOptions.env.CLUSTERS})`,
      passed: result.numPassingTests,
      failed: result.numFailingTests + (result.testExecError ? 1 : 0),
      skipped: result.numPendingTests + result.numTodoTests - unwanted.length,
      ms: result.perfStats.runtime,
    });
    appendFileSync(process.env.SPEC_RESULTS, `${line}\n`);
  }
};
