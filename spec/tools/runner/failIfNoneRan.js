/** Fails a run in which no test has run, for example because -t matches none. By default, jest lets such a run pass. */
module.exports = function failIfNoneRan(results) {
  if (!results.success || results.numTotalTests === 0 || results.numPassedTests > 0) return results;
  console.error('No test has run: each one is skipped or does not match -t.');
  return { ...results, success: false };
};
