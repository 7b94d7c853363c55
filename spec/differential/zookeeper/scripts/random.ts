import { RandomRequests } from '../RandomRequests';
import { create, OPEN, ping, setAcl } from '../requests';
import type { ScriptClient } from '../ScriptClient';
import type { Script } from '../Stage';

const SEQUENCES = 100;
const STEPS = 40;
const MAX_AT_ONCE = 6;

/** Three clients with one small tree. Their requests depend only on the seed, not on responses. */
export function randomScript(seed: number, knowsNewer: boolean): Script {
  return {
    subject: `random with seed ${seed}`,
    async play(stage) {
      const random = new RandomRequests(seed, knowsNewer);
      const clients = [await stage.client('a'), await stage.client('b'), await stage.client('c')];
      for (let sequence = 0; sequence < SEQUENCES; sequence++) {
        // An earlier sequence may have made the node read-only.
        await random.one(clients).request(create('/random'), setAcl('/random', OPEN));
        for (let step = 0; step < STEPS; step++) await takeStep(random.one(clients), random);
        for (const client of clients) await client.request(ping());
      }
    },
  };
}

async function takeStep(client: ScriptClient, random: RandomRequests): Promise<void> {
  if (random.chance(0.02)) {
    await client.end();
    await client.connect();
  } else if (random.chance(0.04)) {
    const { zxid } = client;
    client.drop();
    await client.connect();
    await client.request(random.setWatches(zxid));
  } else if (random.chance(0.1)) {
    await client.requestTogether(...random.nextTogether(MAX_AT_ONCE), ping());
  } else {
    await client.request(random.next());
  }
}
