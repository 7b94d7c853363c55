import { report } from '../../support/report';
import { Comparison } from '../Comparison';
import { MessageDefinitions } from './definitions/messageDefinition';
import { startEmbedded } from './EmbeddedSide';
import { startReal } from './RealSide';
import type { Release } from './releases';
import { runScripts, type Script } from './script';
import { unseenBytes, unseenPieces } from './sensitivity';
import type { Side } from './Side';
import { Stage, type Recorded } from './Stage';

/** A field name with a reason in parentheses must not be compared. */
const isLeftOut = (field: string): boolean => field.includes(' (');

interface Run {
  readonly recorded: readonly Recorded[];
  /** Number of values that were replaced with names, by field. */
  readonly named: ReadonlyMap<string, number>;
}

async function runOn(
  side: Side,
  release: Release,
  definitions: MessageDefinitions,
  scripts: readonly Script[],
): Promise<Run> {
  try {
    await using stage = await Stage.open(release, side, definitions);
    await runScripts(stage, scripts);
    return { recorded: stage.recorded, named: stage.names.mapped };
  } finally {
    await side.stop();
  }
}

function compare(real: readonly Recorded[], embedded: readonly Recorded[]): Comparison {
  const comparison = new Comparison(isLeftOut);
  for (const [index, { request, response }] of real.entries()) {
    comparison.add(request, response, embedded[index]?.response ?? 'silent');
  }
  return comparison;
}

/** Declares the tests that run the scripts on a real and an embedded cluster, and compare the responses. */
export function compareSides(release: Release, scripts: readonly Script[]): void {
  let real: Run;
  let embedded: Run;

  beforeAll(async () => {
    const definitions = await MessageDefinitions.load(release.kafka);
    // Run both at the same time, because each spends most of its time waiting for responses.
    [real, embedded] = await Promise.all([
      startReal(release).then((side) => runOn(side, release, definitions, scripts)),
      startEmbedded(release).then((side) => runOn(side, release, definitions, scripts)),
    ]);
  });

  it('receive the same requests', () => {
    expect(embedded.recorded.map(({ request }) => request)).toEqual(
      real.recorded.map(({ request }) => request),
    );
  });

  it('send the same responses', () => {
    const comparison = compare(real.recorded, embedded.recorded);
    const named = [...real.named].sort().map(([field, count]) => `${field} (${count})`);
    report(`Kafka ${release.kafka}: ${comparison.summary()}; replaced with names: ${named.join(', ')}`);
    expect(comparison.differences).toEqual([]);
    expect(comparison.responses).toBeGreaterThanOrEqual(release.minResponses);
  });

  it('would be told apart by any altered byte in a compared field', () => {
    expect(unseenPieces(real.recorded, isLeftOut)).toEqual([]);
  });

  it('would be told apart by any altered byte in a response, except in fields that are left out', () => {
    expect(unseenBytes(real.recorded, isLeftOut)).toEqual([]);
  });
}
