// Runs a recipe on two streams of `orders`, and appends each stored value to a file.
import { appendFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

import * as recipes from '../../../examples/recipes';
import { decoders, ZookeeperConsumerConnector, type ConnectorSettings } from '../../../lib';
import { randomOf } from '../../support/randomOf';

export interface RecipeJob {
  readonly recipe: keyof typeof recipes;
  readonly settings: ConnectorSettings;
  readonly file: string;
  readonly seed: number;
  /** The process kills itself instead of storing its message with this number; never if 0. */
  readonly killAt: number;
}

async function main({ recipe, settings, file, seed, killAt }: RecipeJob): Promise<void> {
  const random = randomOf(seed);
  let count = 0;
  const storeAll: recipes.Application['storeAll'] = async (messages) => {
    const [before, after] = [count, (count += messages.length)];
    const isFatal = before < killAt && killAt <= after;
    // Other work finishes and is committed in the meantime.
    await delay(isFatal ? 20 + random() * 30 : random() * 10);
    if (isFatal) process.kill(process.pid, 'SIGKILL');
    appendFileSync(file, messages.map(({ value }) => `${String(value)}\n`).join(''));
  };
  const store: recipes.Application['store'] = (message) => storeAll([message]);
  const connector = new ZookeeperConsumerConnector(settings);
  process.stdin.on('end', () => void connector.shutdown()).resume();
  const streams = await connector.createMessageStreams({ orders: 2 }, { valueDecoder: decoders.json });
  await Promise.all(
    [...streams.values()].flat().map((stream) => recipes[recipe]({ stream, store, storeAll })),
  );
  await connector.shutdown();
  process.stdin.destroy();
}

void main(JSON.parse(process.argv[2] ?? '') as RecipeJob);
