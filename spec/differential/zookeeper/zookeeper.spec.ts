import { isFull } from '../../support/isFull';
import { report } from '../../support/report';
import { alterEachByte, compareTapes } from './compareTapes';
import { allScripts, SEED } from './scripts';
import { releases, withEmbeddedServer, withRealServer } from './servers';
import { Stage } from './Stage';
import type { Tape } from './Tape';

const MIN_RESPONSES = 5000;
const TRIED = isFull() ? releases : releases.slice(-1);

describe.each(TRIED)('the embedded ZooKeeper and a real ZooKeeper $zookeeper', (release) => {
  let real: Tape;
  let embedded: Tape;

  beforeAll(async () => {
    const scripts = allScripts(release.embedded !== '3.4');
    [real, embedded] = await Promise.all([
      withRealServer(release, (server) => new Stage(server).play(scripts)),
      withEmbeddedServer(release, (server) => new Stage(server).play(scripts)),
    ]);
  });

  it('send the same responses, byte for byte and in the same order', () => {
    const comparison = compareTapes(real, embedded);
    report(`ZooKeeper ${release.zookeeper}, seed ${SEED}: ${comparison.summary()}`);

    expect(comparison.differences).toEqual([]);
    expect(comparison.responses).toBeGreaterThan(MIN_RESPONSES);
  });

  it('would be told apart by any altered byte', () => {
    const { bytes, unnoticed } = alterEachByte(real);

    expect(bytes).toBe(compareTapes(real, real).bytes);
    expect(unnoticed).toEqual([]);
  });
});
