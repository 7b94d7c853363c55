import type { Fact } from '../check/History';
import { isCommand, type Fault } from '../plan/Schedule';
import type { Journal } from './Journal';

/**
 * The event types that count towards `Trigger.afterWrites`, the number of writes that a fault waits for. List only
 * events that the test proxies record. If an event recorded by a member triggered a fault, the fault's code would run
 * inside that member's simulated process.
 */
const WRITES: readonly Fact['type'][] = ['commit', 'owner node', 'registration', 'state written'];

/** Waits for the trigger of a fault, if it has one. Resolves with null if the signal is aborted first. */
export async function triggered(fault: Fault, journal: Journal, signal: AbortSignal): Promise<Fault | null> {
  if (fault.trigger === undefined) return fault;
  const { phase, afterWrites, hitsController = false } = fault.trigger;
  const written = await journal.next(
    (fact) => fact.type === 'state written' && fact.phase === phase && !isCommand(fact.member),
    signal,
  );
  let count = 0;
  if (afterWrites > 0)
    await journal.next(({ type }) => WRITES.includes(type) && ++count === afterWrites, signal);
  if (written?.type !== 'state written' || signal.aborted) return null;
  return hitsController && 'member' in fault ? { ...fault, member: written.member } : fault;
}
