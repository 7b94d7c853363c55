const { readFileSync } = require('node:fs');
const path = require('node:path');

const { default: Sequencer } = require('@jest/test-sequencer');

/**
 * A jest sequencer that runs only the spec files that main.ts has listed, in the listed order. The environment variable
 * `SPEC_PLAN` holds the path of that list. This file is JavaScript, because jest does not compile sequencers.
 */
module.exports = class PlannedOrder extends Sequencer {
  shard(tests, options) {
    return super.shard(this.sort(tests), options);
  }

  sort(tests) {
    return JSON.parse(readFileSync(process.env.SPEC_PLAN, 'utf8')).flatMap(({ file, clusters }) => {
      const planned = path.resolve(__dirname, '../..', file);
      return tests.filter(
        ({ path: found, context: { config } }) =>
          found === planned && config.testEnvironmentOptions.env.CLUSTERS === clusters,
      );
    });
  }
};
