import { EmbeddedCluster } from '../../../lib/testing';
import { run } from './commands';

const NAMES = '{ forEachInThread, ZookeeperConsumerConnector }';

/** A program that reads a topic to its end with the work in this module, prints each failure, and ends by itself. */
export function threadProgram(format: 'esm' | 'cjs', module: string): string {
  const body = `
    const connector = new ZookeeperConsumerConnector({
      'group.membership': 'coordinator',
      'bootstrap.servers': process.env.BROKERS,
      'group.id': 'g',
      'auto.offset.reset': 'smallest',
    });
    const [stream] = (await connector.createMessageStreams({ t: 1 })).get('t');
    const onFailure = ({ offset }, error) => console.log(offset + ' has failed: ' + error.code);
    try {
      await forEachInThread(stream, ${JSON.stringify(module)}, { until: 'end', onFailure });
    } catch (error) {
      console.log(error.code + ': ' + error.message);
    }
    await connector.shutdown();`;
  return format === 'esm'
    ? `import ${NAMES} from 'zookeeper-consumer-connector'; ${body}`
    : `const ${NAMES} = require('zookeeper-consumer-connector'); (async () => { ${body} })();`;
}

/** Runs such a program on a topic with these values. Resolves with the lines that it has printed, and its committed offset. */
export async function runThreadProgram(
  node: string,
  args: readonly string[],
  folder: string,
  values: readonly string[] = ['a', 'b'],
): Promise<{ lines: string[]; committed: number | undefined }> {
  await using cluster = await EmbeddedCluster.start({ kafka: '4', topics: { t: 1 } });
  cluster.produce('t', values);
  const printed = await run(node, args, folder, { BROKERS: cluster.bootstrapServers });
  const committed = cluster.committedOffsets('g').get('t')?.get(0)?.offset;
  return { lines: printed.trimEnd().split('\n'), committed };
}
