/** Random histories of the commands that change offsets. docs/internals/offset-model.md explains the model. */
import { isFull } from '../../support/isFull';
import { playSeed } from '../../support/offsetModel/playSeed';
import { CASES, type Case } from '../../support/offsetModel/rule';

const SEEDS = Array.from({ length: isFull() ? 500 : 20 }, (_, n) => n + 1);

const played = new Map<number, Promise<ReadonlySet<Case>>>();

function playOnce(seed: number): Promise<ReadonlySet<Case>> {
  const reached = played.get(seed) ?? playSeed(seed);
  played.set(seed, reached);
  return reached;
}

describe('the commands that change offsets', () => {
  it.concurrent.each(SEEDS)('agree with their model in seed %i', async (seed) => {
    expect((await playOnce(seed)).size).toBeGreaterThan(0);
  });

  it('meet each case in which their rule demands something', async () => {
    const reached = new Set<string>();
    for (const seed of SEEDS) for (const one of await playOnce(seed)) reached.add(one);
    const demanding = Object.entries(CASES).filter(([, must]) => must !== 'either');
    expect(demanding.filter(([name]) => !reached.has(name))).toEqual([]);
  });
});
