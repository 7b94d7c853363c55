/** Creates the error that the cluster's methods throw after the cluster has been stopped. */
export function stoppedError(): Error {
  return new Error('The cluster has been stopped');
}
