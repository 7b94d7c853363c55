import { ConnectorError } from '../../../lib/common/errors';
import { logEvents } from '../../../lib/common/eventLog';
import { Events } from '../../../lib/common/events';
import { silentLogger } from '../../../lib/common/logger';

function parts(membership: 'zookeeper' | 'coordinator' = 'zookeeper'): {
  events: Events;
  lines: string[];
  fields: unknown[];
} {
  const lines: string[] = [];
  const fields: unknown[] = [];
  const write =
    (level: string) =>
    (message: string, more?: object): void => {
      lines.push(`${level}: ${message}`);
      fields.push(more);
    };
  const events = new Events(silentLogger);
  logEvents(
    events,
    {
      debug: write('debug'),
      info: write('info'),
      warn: write('warn'),
      error: write('error'),
    },
    () => membership,
  );
  return { events, lines, fields };
}

const at = { topic: 'orders', partition: 0 };

describe('the log', () => {
  it('reports an offset reset as a warning if the offset was out of range, and as info if there was none', () => {
    const { events, lines } = parts();
    events.emit('offset:reset', { ...at, from: null, to: 0, why: 'none' });
    events.emit('offset:reset', { ...at, from: 5, to: 9, why: 'out-of-range' });
    expect(lines.map((line) => line.split(':')[0])).toEqual(['info', 'warn']);
    expect(lines[1]).toContain('offset 5 is not in the log of orders/0, so reading continues at offset 9');
  });

  it.each(['zookeeper', 'coordinator'] as const)(
    'mentions ZooKeeper in session events only for a ZooKeeper group: %s',
    (kind) => {
      const { events, lines } = parts(kind);
      events.emit('session:suspended', { sessionId: 's' });
      events.emit('session:lost', { sessionId: 's', error: new ConnectorError('SESSION_LOST', 'x') });
      expect(lines.map((line) => line.includes('ZooKeeper'))).toEqual(Array(2).fill(kind === 'zookeeper'));
    },
  );

  it('reports a stopped partition as an error', () => {
    const { events, lines } = parts();
    events.emit('partition:failed', { ...at, error: new ConnectorError('MESSAGE_CORRUPT', 'x') });
    expect(lines).toEqual(['error: a partition has stopped']);
  });

  it('reports a broker that stays unavailable once, and another one separately', () => {
    const { events, lines } = parts();
    const error = new ConnectorError('BROKER_UNREACHABLE', 'x');
    for (const broker of ['a:1', 'a:1', 'b:1', 'a:1'])
      events.emit('fetch:failed', { broker, error, retryInMs: 200 });
    expect(lines).toHaveLength(2);
  });

  it('reports why each rebalance happened, even if it changed nothing for this member', () => {
    const { events, lines, fields } = parts();
    const finished = { durationMs: 1, owned: [], added: [], removed: [], kept: [] };
    events.emit('rebalance:finished', { ...finished, trigger: 'members-changed', changed: true });
    events.emit('rebalance:finished', { ...finished, trigger: 'topic-changed', changed: false });
    events.emit('rebalance:finished', { ...finished, trigger: 'interval', changed: false });
    expect(lines.map((line) => line.split(':')[0])).toEqual(['info', 'info', 'debug']);
    expect(fields).toMatchObject([
      { trigger: 'members-changed' },
      { trigger: 'topic-changed' },
      { trigger: 'interval' },
    ]);
  });
});
