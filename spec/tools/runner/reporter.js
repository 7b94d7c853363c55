const { appendFileSync } = require('node:fs');
const path = require('node:path');

/** Adds each file to the `Results` as soon as it has ended. JavaScript, like the sequencer. */
module.exports = class ResultOfEachFile {
  onTestFileResult({ path: found, context: { config } }, result) {
    const file = path.relative(path.join(config.rootDir, 'spec'), found).replaceAll(path.sep, '/');
    const line = JSON.stringify({
      name: `${file} (${config.testEnvironmentOptions.env.CLUSTERS})`,
      passed: result.numPassingTests,
      failed: result.numFailingTests + (result.testExecError ? 1 : 0),
      skipped: result.numPendingTests + result.numTodoTests,
      ms: result.perfStats.runtime,
    });
    appendFileSync(process.env.SPEC_RESULTS, `${line}\n`);
  }
};
