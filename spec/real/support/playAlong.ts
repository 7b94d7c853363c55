import { isFull } from '../../support/isFull';
import type { TestGroup } from '../../support/group/TestGroup';
import { JavaConsumer } from '../../support/jvm/JavaConsumer';

/**
 * Java's consumer on the first topic of `group`, alone in the group "NAME-java". It shows that a spec expects what
 * Kafka's own client does. The list is empty unless all combinations are tested.
 */
export async function javaAlong(
  group: TestGroup,
  name: string,
  properties: Readonly<Record<string, string>> = {},
): Promise<JavaConsumer[]> {
  if (!isFull()) return [];
  const { bootstrapServers, cluster, topic } = group;
  const options = { bootstrapServers, group: `${name}-java`, topics: [topic], properties };
  return [group.add(await JavaConsumer.start({ release: cluster.kafka ?? '', ...options }))];
}

/** The values that each of them has received, once it has this one. */
export async function valuesUpTo(
  group: TestGroup,
  consumers: readonly JavaConsumer[],
  last: string,
): Promise<unknown[][]> {
  const values = (): unknown[][] => consumers.map(({ messages }) => messages.map(({ value }) => value));
  await group.until(`"${last}" in Java`, () => values().every((own) => own.includes(last)));
  return values();
}
