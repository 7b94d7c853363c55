import { performance } from 'node:perf_hooks';

import type { ConnectorConfig } from '../../../lib';
import { producer } from '../../support/cluster/useCluster';
import { flipped } from '../../support/flipped';
import { offsetsIn, range, readOn } from '../../support/members/readOn';
import type { Tampered } from '../../support/proxy/KafkaTap';
import { waitFor } from '../../support/waitFor';
import { soleMemberOf } from '../support/streams';
import {
  LIMIT_MS,
  newTopic,
  sendEach,
  tap,
  untilRead,
  useTamperedBroker,
  valueAtOn,
  VALUES,
  withCodec,
  withLength,
} from '../support/tamperedBroker';

/** How long fetches and processor time are measured. */
const WATCH_MS = 2000;
/** By then, a fetch sent before the failure was detected has arrived: the broker holds it for 100 ms. */
const UNDER_WAY_MS = 300;
const MAX_FETCHES_A_SECOND = 20;
/** As a share of one core. */
const MAX_IDLE_CPU = 0.25;
const PERIODS = 3;
const BACKOFF_MS = 300;
/** Timers may fire a little early. */
const TIMERS_EARLY_MS = 10;
const CORRELATION_AT = 4;
const BODY_AT = 8;

describe.each([{ kafka: '0.8.2.2' }, { kafka: '3.9.1' }])('on Kafka $kafka', ({ kafka }) => {
  const valueAt = valueAtOn(kafka);

  useTamperedBroker(kafka);

  describe('a fetch response', () => {
    it.each<{
      what: string;
      code: string;
      tamper: (response: Buffer) => Tampered;
      properties?: Partial<ConnectorConfig>;
    }>([
      {
        what: 'is cut off in the middle',
        code: 'BROKER_UNREACHABLE',
        tamper: (response) => ({ last: response.subarray(0, Math.floor(response.length / 2)) }),
      },
      {
        what: 'never begins because the connection closes',
        code: 'BROKER_UNREACHABLE',
        tamper: () => ({ last: Buffer.alloc(0) }),
      },
      {
        // The client waits for the beginning of such a response, because it may show that a message is too large.
        what: 'announces more bytes than any response can have',
        code: 'BROKER_UNREACHABLE',
        tamper: (response) => withLength(response, 0x7fff_ffff),
        properties: { 'socket.timeout.ms': 600 },
      },
      {
        what: 'has the correlation id of another request',
        code: 'BROKER_ERROR',
        tamper: (response) => {
          const copy = Buffer.from(response);
          copy.writeInt32BE(copy.readInt32BE(CORRELATION_AT) + 1, CORRELATION_AT);
          return copy;
        },
      },
      {
        what: 'ends before its last field',
        code: 'BROKER_ERROR',
        tamper: (response) => withLength(response.subarray(0, response.length - 10), response.length - 14),
      },
      {
        what: 'is garbage after its correlation id',
        code: 'BROKER_ERROR',
        tamper: (response) =>
          withLength(Buffer.concat([response.subarray(0, BODY_AT), Buffer.alloc(200, 0x7f)])),
      },
      {
        what: 'belongs to another protocol',
        code: 'BROKER_ERROR',
        tamper: () => Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n'),
      },
    ])(
      'that $what is reported as $code and fetched again after the back-off, without message loss',
      async ({ tamper, code, properties = {} }) => {
        const topic = await newTopic({ partitions: 2 });
        for (const partition of [0, 1]) await producer.send(topic, partition, VALUES);
        let spoilt = 0;
        tap.tamper = (response) => {
          if (spoilt === 3 || !response.includes('good-')) return response;
          spoilt += 1;
          return tamper(response);
        };
        const startedMs = performance.now();
        await using member = await soleMemberOf(topic, {
          ...properties,
          'refresh.leader.backoff.ms': BACKOFF_MS,
        });
        const failedMs: number[] = [];
        member.connector.on('fetch:failed', () => failedMs.push(performance.now()));
        const read = readOn(member);
        for (const partition of [0, 1]) await untilRead(read, partition, range(0, 10));
        await member.stop();
        await read.ended;
        for (const partition of [0, 1]) expect(offsetsIn(read.messages, partition)).toEqual(range(0, 10));
        expect(read.errors).toEqual([]);
        expect(member.eventsOf('partition:failed')).toEqual([]);
        const failures = member.eventsOf('fetch:failed');
        expect(failures.map(({ error }) => error.code)).toEqual([code, code, code]);
        expect(new Set(failures.map(({ broker }) => broker))).toEqual(
          new Set([`127.0.0.1:${tap.proxy.port}`]),
        );
        // The back-off separates the leader lookups, of which each of the three failures had one.
        expect((failedMs.at(-1) ?? 0) - startedMs).toBeGreaterThan(2 * BACKOFF_MS - TIMERS_EARLY_MS);
        expect(failures.map(({ retryInMs }) => retryInMs)).toEqual([BACKOFF_MS, BACKOFF_MS, BACKOFF_MS]);
      },
    );
  });

  describe('a lasting fault', () => {
    const passed = (ms: number): Promise<unknown> => {
      const startedMs = performance.now();
      return waitFor(() => performance.now() - startedMs >= ms, {
        timeoutMs: LIMIT_MS,
        description: 'the end of the measurement',
        intervalMs: 100,
      });
    };

    /** Measures fetches and processor time while the member is idle. */
    async function quiet(): Promise<{ fetchesASecond: number; cpu: number }> {
      await passed(UNDER_WAY_MS);
      const fetches = tap.fetchCount;
      const startedMs = performance.now();
      // The process also collects the garbage of earlier specs. That shows in some periods, and a busy loop in all.
      const loads: number[] = [];
      while (loads.length < PERIODS) {
        const [cpu, fromMs] = [process.cpuUsage(), performance.now()];
        await passed(WATCH_MS / PERIODS);
        const { user, system } = process.cpuUsage(cpu);
        loads.push((user + system) / 1000 / (performance.now() - fromMs));
      }
      return {
        fetchesASecond: ((tap.fetchCount - fetches) * 1000) / (performance.now() - startedMs),
        cpu: Math.min(...loads),
      };
    }

    it.each([
      { what: 'a corrupt message', partitions: 1, fault: 'corrupt', least: 0 },
      { what: 'a corrupt message next to an idle partition', partitions: 2, fault: 'corrupt', least: 1 },
      { what: 'an unknown codec', partitions: 1, fault: 'codec', least: 0 },
      { what: 'a broker that always sends garbage', partitions: 1, fault: 'garbage', least: 1 },
      { what: 'a broker that always closes the connection', partitions: 1, fault: 'cut', least: 1 },
    ])('causes few fetches and little CPU load: $what', async ({ partitions, fault, least }) => {
      const topic = await newTopic({ partitions });
      await sendEach(topic, VALUES);
      tap.tamper = (response) => {
        if (fault === 'corrupt') return flipped(response, 'to-be-damaged');
        if (fault === 'codec') return withCodec(response, 5, valueAt);
        if (fault === 'garbage') return withLength(response, -1);
        return fault === 'cut' ? { last: Buffer.alloc(0) } : response;
      };
      await using member = await soleMemberOf(topic);
      readOn(member);
      const failures = (): number =>
        member.eventsOf('partition:failed').length + member.eventsOf('fetch:failed').length;
      await waitFor(() => failures() > 0, { timeoutMs: LIMIT_MS, description: 'the failure' });
      const { fetchesASecond, cpu } = await quiet();
      expect(fetchesASecond).toBeGreaterThanOrEqual(least);
      expect(fetchesASecond).toBeLessThan(least === 0 ? 0.1 : MAX_FETCHES_A_SECOND);
      expect(cpu).toBeLessThan(MAX_IDLE_CPU);
    });
  });
});
