import { setImmediate as turn } from 'node:timers/promises';

import { context, propagation, SpanStatusCode, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { W3CTraceContextPropagator } from '@opentelemetry/core';
import {
  BasicTracerProvider,
  InMemorySpanExporter,
  SimpleSpanProcessor,
  type ReadableSpan,
} from '@opentelemetry/sdk-trace-base';

import { traceConsumers } from '../../../examples/openTelemetry';
import { ZookeeperConsumerConnector, type KafkaStream } from '../../../lib';
import { silentLogger } from '../../../lib/common/logger';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';

const PRODUCERS = ['1', '2'].map((digit) => ({ traceId: digit.repeat(32), spanId: digit.repeat(16) }));

describe.each(['zookeeper', 'coordinator'] as const)(
  'the OpenTelemetry example in a %s group',
  (membership) => {
    const exporter = new InMemorySpanExporter();
    const provider = new BasicTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] });
    let cluster: EmbeddedCluster;
    let stopTracing: () => void;

    beforeAll(async () => {
      const contextManager = new AsyncLocalStorageContextManager().enable();
      context.setGlobalContextManager(contextManager);
      propagation.setGlobalPropagator(new W3CTraceContextPropagator());
      trace.setGlobalTracerProvider(provider);
      stopTracing = traceConsumers(contextManager);
      cluster = await startCluster({ topics: { orders: 1 } });
      const traced = PRODUCERS.map(({ traceId, spanId }) => ({
        value: 'traced',
        headers: [{ key: 'traceparent', value: `00-${traceId}-${spanId}-01` }],
      }));
      cluster.produce('orders', [...traced, 'plain']);
    });

    afterAll(async () => {
      stopTracing();
      for (const api of [context, propagation, trace]) api.disable();
      await cluster.stop();
    });

    /** The spans of a member that runs this loop, by name. */
    async function spansOf(group: string, loop: (stream: KafkaStream) => Promise<void>) {
      exporter.reset();
      const connector = new ZookeeperConsumerConnector(
        {
          ...(membership === 'zookeeper'
            ? { 'zookeeper.connect': cluster.zookeeperConnect }
            : { 'group.membership': membership, 'bootstrap.servers': cluster.bootstrapServers }),
          'group.id': group,
          'auto.offset.reset': 'smallest',
        },
        { logger: silentLogger },
      );
      try {
        const streams = await connector.createMessageStreams({ orders: 1 });
        for (const stream of streams.get('orders') ?? []) await loop(stream);
      } finally {
        await connector.shutdown();
      }
      await provider.forceFlush();
      return (name: string): ReadableSpan[] =>
        exporter.getFinishedSpans().filter((span) => span.name === name);
    }

    it("continues the producer's trace in each message's span, and in the spans of its work", async () => {
      const work = async (): Promise<void> => {
        await turn();
        trace.getTracer('application').startSpan('query').end();
      };
      const named = await spansOf('messages', (stream) => stream.forEach(work, { until: 'end' }));
      const spans = named('process orders');
      expect(spans.map(({ parentSpanContext }) => parentSpanContext)).toMatchObject([
        ...PRODUCERS,
        undefined,
      ]);
      expect(spans.map(({ attributes }) => attributes['messaging.kafka.offset'])).toEqual([0, 1, 2]);
      expect(spans[0]?.attributes).toMatchObject({ 'messaging.operation.type': 'process' });
      expect(named('commit')[0]?.attributes).toMatchObject({ 'messaging.operation.type': 'settle' });
      expect(named('query').map(({ parentSpanContext }) => parentSpanContext)).toEqual(
        spans.map((span) => span.spanContext()),
      );
      for (const name of ['rebalance', 'commit'])
        expect(named(name).at(-1)).toMatchObject({
          attributes: { 'messaging.consumer.group.name': 'messages' },
          status: { code: SpanStatusCode.UNSET },
        });
    });

    it('links a batch to its producers, and has a span for each attempt', async () => {
      let attempts = 0;
      const work = (): void => {
        if (++attempts === 1) throw new Error('the database is down');
      };
      const named = await spansOf('batches', (stream) =>
        stream.forEachBatch(work, { until: 'end', retries: 1 }),
      );
      const links = PRODUCERS.map((producer) => ({ context: producer }));
      expect(named('process orders')).toMatchObject([
        { links, status: { code: SpanStatusCode.ERROR }, events: [{ name: 'exception' }] },
        { links, status: { code: SpanStatusCode.UNSET }, attributes: { 'messaging.batch.message_count': 3 } },
      ]);
      const errorTypes = named('process orders').map(({ attributes }) => attributes['error.type']);
      expect(errorTypes).toEqual(['Error', undefined]);
    });

    it('sets the error status on the span of a failed commit, and the commit still rejects', async () => {
      const named = await spansOf('failing', async (stream) => {
        await stream.forEach(() => undefined, { until: 'end' });
        if (membership === 'zookeeper')
          cluster.failNextOperation({ path: /\/offsets\//, code: 'NO_AUTH', times: 100 });
        else cluster.failNextRequest({ api: 'OffsetCommit', errorCode: 'GROUP_AUTHORIZATION_FAILED' });
        await expect(stream.commitOffsets()).rejects.toMatchObject({ code: 'COMMIT_FAILED' });
        cluster.clearFailures();
      });
      const codes = named('commit').map(({ status }) => status.code);
      expect(codes.slice(-2)).toEqual([SpanStatusCode.ERROR, SpanStatusCode.UNSET]);
    });
  },
);
