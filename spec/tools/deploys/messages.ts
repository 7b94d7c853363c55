import type { Draw } from '../../support/Draw';
import type { Handler, Keys } from './Workload';

const KEY_COUNT = 1_000;
const CLUSTER_SIZE = 40;

/** A list to draw keys from with a Zipf distribution: the key of rank n occurs 1/n times as often as the first key. */
const ZIPF = Array.from({ length: KEY_COUNT }, (_, key) =>
  Array<number>(Math.round((10 * KEY_COUNT) / (key + 1))).fill(key),
).flat();

const DRAW_KEY = {
  even: (draw: Draw) => draw.number(KEY_COUNT),
  Zipf: (draw: Draw) => draw.one(ZIPF),
  hot: (draw: Draw) => (draw.chance(0.25) ? 0 : draw.number(KEY_COUNT)),
};

/**
 * Chooses the key of the message at `offset`, following the distribution named by `keys`. For random distributions, it
 * draws keys until `belongs` confirms that one maps to the message's partition. As in Kafka, a frequent key therefore
 * dominates a single partition.
 */
export function drawKey(keys: Keys, offset: number, belongs: (key: number) => boolean, draw: Draw): number {
  if (keys === 'clustered') return Math.floor(offset / CLUSTER_SIZE);
  if (keys === 'interleaved') return 3 * Math.floor(offset / (3 * CLUSTER_SIZE)) + (offset % 3);
  for (;;) {
    const key = DRAW_KEY[keys](draw);
    if (belongs(key)) return key;
  }
}

export function drawWorkMs(handler: Handler, draw: Draw): number {
  if (handler !== 'heavy tail') return Number.parseInt(handler, 10);
  const logUniform = (least: number, most: number): number =>
    Math.round(least * (most / least) ** (draw.number(1_000) / 1_000));
  if (draw.chance(0.9)) return logUniform(5, 50);
  if (draw.chance(0.9)) return logUniform(50, 500);
  return draw.chance(0.9) ? logUniform(500, 3_000) : logUniform(3_000, 60_000);
}
