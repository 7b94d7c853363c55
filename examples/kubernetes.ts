/**
 * A consumer that serves probes for Kubernetes and metrics for Prometheus, on PORT (default 8080). It needs prom-client, and
 * takes the same arguments as ConsumerGroupExample.ts. docs/reference/monitoring.md has the lines for the pod.
 */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

import { register } from 'prom-client';
import { registerMetrics, ZookeeperConsumerConnector } from 'zookeeper-consumer-connector';
import { runExample, shutDownOnSignal, type Arguments } from './runExample.js';

async function main({ config, topic, threads }: Arguments): Promise<void> {
  const connector = new ZookeeperConsumerConnector(config);
  const stopped = shutDownOnSignal(connector);
  registerMetrics(connector, register);

  const server = createServer(({ url }, response) => {
    respond(connector, url, response).catch((error: unknown) => response.writeHead(500).end(String(error)));
  });
  await once(server.listen(Number(process.env['PORT'] ?? 8080)), 'listening');
  console.error(`serving /live, /ready and /metrics on port ${(server.address() as AddressInfo).port}`);
  try {
    const streams = await connector.createMessageStreams({ [topic]: threads });
    const loops = streams
      .get(topic)
      ?.map((stream) =>
        stream.forEach(({ partition, offset }) => console.log(`${topic}/${partition}  ${offset}`)),
      );
    await Promise.race([Promise.all(loops ?? []), stopped]);
  } finally {
    await connector.shutdown();
    server.close();
  }
}

async function respond(
  connector: ZookeeperConsumerConnector,
  url: string | undefined,
  response: ServerResponse,
): Promise<void> {
  if (url === '/metrics') {
    const metrics = await register.metrics();
    response.writeHead(200, { 'content-type': register.contentType }).end(metrics);
  } else if (url === '/ready' || url === '/live') {
    const health = connector.health();
    // A restart helps only if this process is stuck. In an outage of the servers, the connector recovers by itself.
    const isFine =
      url === '/ready' ? health.ok : !health.problems.some(({ code }) => code === 'STREAM_STALLED');
    response
      .writeHead(isFine ? 200 : 503, { 'content-type': 'application/json' })
      .end(JSON.stringify(health));
  } else {
    response.writeHead(404).end();
  }
}

void runExample('Consumes a topic, and serves health and metrics over HTTP.', main);
