import path from 'node:path';

import type { ServerAddress } from '../../support/cluster/clusterFiles';
import { kafkaJars } from '../../support/cluster/kafkaJars';
import { fourLetterWord } from '../../support/fourLetterWord';

/**
 * Returns the Kafka versions of the brokers and the producer. They come from the file names of the jars, because not
 * every jar has its version inside.
 */
export async function jarVersions(
  release: string,
): Promise<{ readonly kafka: string; readonly producer: string }> {
  const names = (await kafkaJars(release)).map((jar) => path.basename(jar, '.jar'));
  const versionOf = (prefix: RegExp): string =>
    names.find((name) => prefix.test(name))?.replace(prefix, '') ?? '';
  const kafka = versionOf(/^kafka_[\d.]+-/);
  // Kafka 0.8.1 has the producer in the jar of the broker.
  return { kafka, producer: versionOf(/^kafka-clients-/) || kafka };
}

/** Asks a running ZooKeeper server for its version. Returns '' if the server reports none. */
export async function zookeeperVersion(server: ServerAddress | undefined): Promise<string> {
  if (server === undefined) return '';
  return versionInResponse(await fourLetterWord(server, 'srvr'));
}

/** Reads the version from a response to `srvr`, such as "Zookeeper version: 3.4.6-1569965, built on ..." */
function versionInResponse(response: string): string {
  return /^Zookeeper version: (\d+(?:\.\d+)+)/.exec(response)?.[1] ?? '';
}
