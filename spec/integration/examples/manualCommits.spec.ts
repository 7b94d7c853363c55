import { EventEmitter, once } from 'node:events';

import { ZookeeperConsumerConnector, type Message } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import { blocksOf, run } from '../../support/pageCode';
import { waitFor } from '../../support/waitFor';

const RECIPE = blocksOf('guide/committing.md', 'Commit manually with forEach').join('');

it.each([
  ['SIGINT', 3],
  ['SIGTERM', 3],
  ['failed work', 2],
])(
  "the guide's manual commits survive a failed commit, and cover the finished work after %s",
  async (end, finished) => {
    await using cluster = await startCluster({ topics: { orders: 1 } });
    cluster.produce('orders', ['a', 'b', 'slow']);
    await using connector = new ZookeeperConsumerConnector(
      {
        'group.membership': 'coordinator',
        'bootstrap.servers': cluster.bootstrapServers,
        'group.id': 'g',
        'auto.offset.reset': 'earliest',
        'auto.commit.enable': false,
      },
      { logger: null },
    );
    const [stream] = (await connector.createMessageStreams({ orders: 1 })).get('orders') ?? [];
    const committed = (): number | undefined => cluster.committedOffsets('g').get('orders')?.get(0)?.offset;
    const [signals, slowWork] = [new EventEmitter(), new EventEmitter()];
    const store = async ({ offset }: Message): Promise<void> => {
      if (offset === 2) await once(slowWork, 'done');
    };
    const error = jest.fn();
    cluster.failNextRequest({ api: 'OffsetCommit', errorCode: 'GROUP_AUTHORIZATION_FAILED' });

    const variables = { process: signals, console: { error }, connector, stream, store };
    const running = run(RECIPE.replace('5_000', '100'), variables).catch((failure: unknown) => failure);
    await waitFor(() => committed() === 2 && slowWork.listenerCount('done') === 1, {
      description: 'a periodic commit',
    });
    expect(error).toHaveBeenCalledTimes(1);
    const failure = end === 'failed work' ? new Error(end) : undefined;
    signals.emit(end);
    slowWork.emit(failure ? 'error' : 'done', failure);

    expect(await running).toBe(failure);
    expect([committed(), connector.state]).toEqual([finished, 'closed']);
  },
);
