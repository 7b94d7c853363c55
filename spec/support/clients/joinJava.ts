import type { TestGroup } from '../group/TestGroup';
import { JavaConsumer } from '../jvm/JavaConsumer';

/** Timeouts for the classic group protocol. With `group.protocol=consumer`, the broker sets them instead. */
const CLASSIC = { 'session.timeout.ms': '6000', 'heartbeat.interval.ms': '500' };

/** Starts the Java consumer of a Kafka release as a member of a coordinator group. */
export async function joinJava(
  group: TestGroup,
  release: string,
  settings: Readonly<Record<string, string>> = {},
  topics: readonly string[] = [group.topic],
): Promise<JavaConsumer> {
  const properties = settings['group.protocol'] === 'consumer' ? settings : { ...CLASSIC, ...settings };
  const { bootstrapServers, name } = group;
  return group.add(await JavaConsumer.start({ release, bootstrapServers, group: name, topics, properties }), {
    topics: Object.fromEntries(topics.map((topic) => [topic, 1])),
  });
}
