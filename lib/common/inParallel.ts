import PQueue from 'p-queue';

/**
 * Requests in flight at once: enough to hide the round trips, and few enough for the recursion of
 * node-zookeeper-client, which is one level per response.
 */
export const MAX_IN_FLIGHT = 200;

/**
 * Sends one request per item, pipelined. Returns the results in the order of the items. Waits until all requests have
 * settled, so that after a failure none is still running.
 */
export async function inParallel<T, R>(items: Iterable<T>, request: (item: T) => Promise<R>): Promise<R[]> {
  const queue = new PQueue({ concurrency: MAX_IN_FLIGHT });
  const settled = await Promise.allSettled(Array.from(items, (item) => queue.add(() => request(item))));
  return settled.map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
}
