const { appendFileSync, readFileSync } = require('node:fs');
const path = require('node:path');

/**
 * A jest reporter that records each spec file's result as soon as that spec has ended. It appends a line of JSON to the
 * file named by the environment variable `SPEC_RESULTS`. It is JavaScript, because jest does not compile reporters.
 */
module.exports = class ResultOfEachFile {
  #plan = JSON.parse(readFileSync(process.env.SPEC_PLAN, 'utf8'));
  #wanted;

  constructor({ testNamePattern = '' }) {
    this.#wanted = new RegExp(testNamePattern, 'i');
  }

  onTestFileResult({ path: found, context: { config } }, result) {
    const file = path.relative(path.join(config.rootDir, 'spec'), found).replaceAll(path.sep, '/');
    // Jest reports the tests that -t leaves out as pending. Find them, so that they do not count as skipped.
    const unwanted = result.testResults.filter(
      ({ status, fullName }) => status === 'pending' && !this.#wanted.test(fullName),
    );
    const { CLUSTERS } = config.testEnvironmentOptions.env;
    const { name, code } = this.#plan.find((run) => run.file === file && run.clusters === CLUSTERS);
    const line = JSON.stringify({
      name,
      code,
      passed: result.numPassingTests,
      failed: result.numFailingTests + (result.testExecError ? 1 : 0),
      skipped: result.numPendingTests + result.numTodoTests - unwanted.length,
      ms: result.perfStats.runtime,
    });
    appendFileSync(process.env.SPEC_RESULTS, `${line}\n`);
  }
};
