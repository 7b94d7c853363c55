const { readFileSync } = require('node:fs');
const path = require('node:path');

/** Gives jest the runs that main.ts has planned, in their order. JavaScript, because jest does not compile it. */
module.exports = class PlannedOrder {
  sort(tests) {
    return JSON.parse(readFileSync(process.env.SPEC_PLAN, 'utf8')).map(({ file, clusters }) =>
      tests.find(
        ({ path: found, context: { config } }) =>
          found === path.join(config.rootDir, 'spec', file) &&
          config.testEnvironmentOptions.env.CLUSTERS === clusters,
      ),
    );
  }

  cacheResults() {}
};
