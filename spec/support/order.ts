let last = 0;

/**
 * Returns the next sequence number. All parts of this process share the counter, so that a spec can compare when a
 * member got a message, emitted an event and sent a request through a proxy, even within a millisecond.
 */
export function nextInOrder(): number {
  last += 1;
  return last;
}
