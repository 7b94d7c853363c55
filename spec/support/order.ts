let last = 0;

/**
 * Returns the next number of a process-wide counter. Received messages, emitted events and proxied requests are all
 * stamped with these numbers, so that a spec can tell their order even within one millisecond.
 */
export function nextInOrder(): number {
  last += 1;
  return last;
}
