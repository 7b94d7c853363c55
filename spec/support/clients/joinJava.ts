import { JavaConsumer } from '../jvm/JavaConsumer';
import type { GroupScene } from '../members/GroupScene';

/** For groups whose leader assigns the partitions. With `group.protocol=consumer`, the broker has these settings. */
const CLASSIC = { 'session.timeout.ms': '6000', 'heartbeat.interval.ms': '500' };

/** The Java consumer of this release as a member of the scene's group. */
export function joinJava(
  { bootstrapServers, group, topic }: GroupScene,
  release: string,
  settings: Readonly<Record<string, string>> = {},
): Promise<JavaConsumer> {
  const properties = settings['group.protocol'] === 'consumer' ? settings : { ...CLASSIC, ...settings };
  return JavaConsumer.start({ release, bootstrapServers, group, topics: [topic], properties });
}
