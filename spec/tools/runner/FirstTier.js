const path = require('node:path');

const { default: Sequencer } = require('@jest/test-sequencer');

/**
 * A jest sequencer that skips the specs meant for `npm run test:ci` and `npm run test:all`, unless the user selects
 * them by path. Jest's `testMatch` option cannot do this, because only a sequencer sees the paths given on the command
 * line or typed in watch mode. This file is JavaScript, because jest does not compile sequencers.
 */
module.exports = class FirstTier extends Sequencer {
  #config;

  constructor(options) {
    super(options);
    this.#config = options.globalConfig;
  }

  #select(tests) {
    const { rootDir, testPathPatterns, findRelatedTests, nonFlagArgs } = this.#config;
    if (testPathPatterns.isSet() && !findRelatedTests) return tests;
    const unregister = require('tsx/cjs/api').register();
    const { tierOf } = require('./tiers.ts');
    // Remove the require hooks of tsx again. With --runInBand, they would keep jest from loading environment.ts.
    unregister();
    return tests.filter(
      (test) =>
        nonFlagArgs.some((named) => path.resolve(named) === test.path) ||
        tierOf(path.relative(path.join(rootDir, 'spec'), test.path).replaceAll(path.sep, '/')) === 'test',
    );
  }

  shard(tests, options) {
    return super.shard(this.#select(tests), options);
  }

  sort(tests) {
    return super.sort(this.#select(tests));
  }
};
