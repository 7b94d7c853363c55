import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { HOST, writeKraftFile } from '../../support/cluster/clusterFiles';
import { ClusterProcess } from '../../support/cluster/ClusterProcess';
import { freePorts, startOnFreePorts } from '../../support/cluster/freePorts';
import type { BrokerProperties } from '../../support/cluster/TestCluster';
import { BROKERS, type Side } from './Side';

/** Starts real brokers without ZooKeeper, which can be stopped one by one. Broker 1 is also the controller. */
export async function startKraft(kafka: string, properties: BrokerProperties): Promise<Side> {
  const classpath = await ClusterProcess.prepare(kafka);
  return startOnFreePorts(async () => {
    const directory = await mkdtemp(path.join(tmpdir(), 'kraft-'));
    const [controllerPort = 0, ...ports] = await freePorts(1 + BROKERS);
    const brokers = ports.map((port, index) => ({ id: index + 1, host: HOST, port }));
    for (const broker of brokers) await writeKraftFile(directory, broker, controllerPort, properties);
    const jvm = await ClusterProcess.start(classpath, directory);
    try {
      await jvm.startBrokers();
    } catch (error) {
      await jvm.stop();
      throw error;
    }
    return {
      brokers,
      stopBroker: async (id: number) => {
        await jvm.command(`stop ${id}`);
      },
      startBroker: async (id: number) => {
        await jvm.command(`start ${id}`);
      },
      stop: () => jvm.stop(),
    };
  });
}
