/** Jest itself passes a run in which -t matches no test. */
module.exports = function failIfNoneRan(results) {
  if (!results.success || results.numTotalTests === 0 || results.numPassedTests > 0) return results;
  console.error('No test has run: each one is skipped or does not match -t.');
  return { ...results, success: false };
};
