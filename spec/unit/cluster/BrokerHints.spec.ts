import { BrokerHints } from '../../../lib/cluster/BrokerHints';
import type { Connect } from '../../../lib/cluster/connectWith';
import { coordinatorFailure } from '../../../lib/cluster/coordinatorErrors';
import { NO_COORDINATOR } from '../../../lib/cluster/findCoordinator';
import { withAddressHints } from '../../../lib/cluster/withAddressHints';
import { delay } from '../../../lib/common/delay';
import { ConnectorError } from '../../../lib/common/errors';
import { errorText } from '../../../lib/common/errorText';
import { silentLogger } from '../../../lib/common/logger';
import { COORDINATOR_NOT_AVAILABLE } from '../../../lib/kafka/protocol/errorCodes';
import { pass, settled, withFakeTimers } from './support/parts';

withFakeTimers();

let warnings: string[];
let hints: BrokerHints;

beforeEach(() => {
  warnings = [];
  hints = new BrokerHints({ ...silentLogger, warn: (text) => warnings.push(text) });
});

describe('a missing coordinator', () => {
  async function missFor(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second += 1) {
      hints.see(NO_COORDINATOR);
      await pass(1_000);
    }
  }

  it('gets no hint while a new cluster creates its offsets topic, and then one warning', async () => {
    await missFor(5);
    expect([warnings, hints.explaining(null)]).toEqual([[], undefined]);
    await missFor(10);
    expect(warnings).toEqual([expect.stringContaining('offsets.topic.replication.factor')]);
    expect(hints.explaining(null)).toBe(NO_COORDINATOR);
  });

  it('gets its hint early if a call gives up because of it', async () => {
    await missFor(1);
    const error = coordinatorFailure(COORDINATOR_NOT_AVAILABLE, 'FindCoordinator', 'g', 'b1:1');
    expect(hints.addTo(error)).toMatchObject({
      code: error.code,
      context: error.context,
      message: `${error.message}; ${NO_COORDINATOR.advice}`,
    });
  });

  it('gets no hint once there has been one', async () => {
    await missFor(7);
    hints.ruleOut(NO_COORDINATOR);
    expect(hints.explaining(null)).toBeUndefined();
    await missFor(60);
    expect([warnings, hints.explaining(null)]).toEqual([[], undefined]);
  });

  it('explains neither other errors, nor anything long after it was last seen', async () => {
    await missFor(10);
    expect(hints.explaining(new ConnectorError('SESSION_LOST', 'expired'))).toBeUndefined();
    expect(
      hints.explaining(new ConnectorError('BROKER_UNREACHABLE', 'refused', { broker: 'b1:1' })),
    ).toBeUndefined();
    await pass(15_000);
    expect(hints.explaining(null)).toBeUndefined();
  });
});

it.each([
  ['is silent', 'other', false, 1],
  ['was typed in other letter case', 'B1', false, 0],
  ['has responded, but whose login hangs', 'other', true, 0],
])('an address that %s gets the right number of hints', async (_, typed, responds, count) => {
  const hanging: Connect = async (_broker, signal, onResponse) => {
    if (responds) onResponse?.();
    await delay(30_000, signal);
    throw new ConnectorError('BROKER_UNREACHABLE', 'too late');
  };
  const connect = withAddressHints(hanging, hints, [{ host: typed, port: 1 }]);
  const failure = connect({ id: 1, host: 'b1', port: 1 }, new AbortController().signal).then(
    () => '',
    errorText,
  );
  await pass(10_000);
  expect(warnings).toHaveLength(count);
  expect((await settled(failure)).includes('advertised.listeners')).toBe(count === 1);
  expect(jest.getTimerCount()).toBe(0);
});
