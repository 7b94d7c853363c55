import PQueue from 'p-queue';

/**
 * The maximum number of requests that `inParallel` has in flight. It is high enough to hide the network latency. A much
 * higher number could overflow the stack, because node-zookeeper-client handles each buffered response in a nested
 * call.
 */
export const MAX_IN_FLIGHT = 200;

/**
 * Sends one request per item, up to `MAX_IN_FLIGHT` at a time, and returns the results in the order of the items. If a
 * request fails, the promise rejects only after all requests have settled, so that none is left running.
 */
export async function inParallel<T, R>(items: Iterable<T>, request: (item: T) => Promise<R>): Promise<R[]> {
  const queue = new PQueue({ concurrency: MAX_IN_FLIGHT });
  const settled = await Promise.allSettled(Array.from(items, (item) => queue.add(() => request(item))));
  return settled.map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
}
