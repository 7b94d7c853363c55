import { ClusterIdentity } from '../../../lib/cluster/ClusterIdentity';
import { withFakeTimers } from './support/parts';

const [A, B, BOOTSTRAP] = [
  { host: 'a', port: 1 },
  { host: 'b', port: 1 },
  { host: 'bootstrap', port: 1 },
] as const;

withFakeTimers();

/** Of a client whose brokers are A and B. */
function identityOf() {
  const identity = new ClusterIdentity();
  identity.check(A, 'ours');
  /** The successor after a look-up, this much later, in which these addresses have shown another id. */
  const successorAfter = (
    ms: number,
    ...foreign: (typeof A | typeof B | typeof BOOTSTRAP)[]
  ): string | null => {
    jest.advanceTimersByTime(ms);
    const askedMs = performance.now();
    for (const broker of foreign)
      expect(() => identity.check(broker, 'other')).toThrow(/cluster other, not to ours/);
    return identity.hasOnlyForeign(askedMs) ? identity.successorAt([A, B], askedMs) : null;
  };
  return { identity, successorAfter };
}

describe('the cluster of a client', () => {
  it('is identified by the first id that is reported, and includes brokers that report none', () => {
    const identity = new ClusterIdentity();
    for (const id of [null, '', 'ours', null, '', 'ours']) identity.check(A, id);
    expect(identity.id).toBe('ours');
  });

  it('is replaced immediately if all its broker addresses report another cluster id', () => {
    expect(identityOf().successorAfter(1, A, B)).toBe('other');
  });

  it('is replaced after 10 s if only some addresses report another cluster id', () => {
    const { successorAfter } = identityOf();
    expect([1, 9_999, 1].map((ms) => successorAfter(ms, A, BOOTSTRAP))).toEqual([null, null, 'other']);
  });

  it('is kept for another 10 s whenever one of its own brokers responds', () => {
    const { identity, successorAfter } = identityOf();
    successorAfter(1, BOOTSTRAP);
    identity.check(B, 'ours');
    expect(successorAfter(10_000, BOOTSTRAP)).toBeNull();
  });

  it('is not replaced by a cluster that has stopped responding', () => {
    const { successorAfter } = identityOf();
    expect([successorAfter(1, A), successorAfter(10_000), successorAfter(1, B)]).toEqual([null, null, null]);
  });
});
