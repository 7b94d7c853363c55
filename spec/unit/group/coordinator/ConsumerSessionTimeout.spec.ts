import type { GroupCoordinator } from '../../../../lib/cluster/GroupCoordinator';
import { Deadline } from '../../../../lib/common/Deadline';
import { silentLogger } from '../../../../lib/common/logger';
import { ConsumerSessionTimeout } from '../../../../lib/group/coordinator/consumer/ConsumerSessionTimeout';
import type { DescribedConfig } from '../../../../lib/kafka/protocol/describeConfigs';
import {
  CLUSTER_AUTHORIZATION_FAILED,
  GROUP_AUTHORIZATION_FAILED,
  NONE,
} from '../../../../lib/kafka/protocol/errorCodes';
import { configOf } from '../../fetch/support/parts';

const told = (ms: number, isOfGroup = false): DescribedConfig => ({
  errorCode: NONE,
  value: String(ms),
  isOfGroup,
});
const denied = (errorCode: number): DescribedConfig => ({ errorCode, value: null, isOfGroup: false });

/** The coordinator gives these responses in turn. */
function timeoutWith(responses: DescribedConfig[], givenMs?: number): ConsumerSessionTimeout {
  const exclusively = () => Promise.resolve({ response: responses.shift(), broker: 'b' });
  const config = configOf({
    'group.membership': 'coordinator',
    'bootstrap.servers': 'b:1',
    ...(givenMs !== undefined && { 'session.timeout.ms': givenMs }),
  });
  return new ConsumerSessionTimeout({ config, logger: silentLogger }, {
    exclusively,
  } as unknown as GroupCoordinator);
}

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

it.each([
  ['consumer.session.timeout.ms', 60_000, [told(60_000)], undefined],
  ['consumer.session.timeout.ms', 50_000, [told(50_000, true), told(60_000)], 55_000],
  [
    'consumer.session.timeout.ms',
    60_000,
    [told(60_000, true), denied(CLUSTER_AUTHORIZATION_FAILED)],
    undefined,
  ],
  ['consumer.session.timeout.ms', 45_000, [denied(GROUP_AUTHORIZATION_FAILED)], 50_000],
  ['group.consumer.max.session.timeout.ms', 15_000, [told(60_000, true), told(15_000)], undefined],
  ['session.timeout.ms', 10_000, [told(60_000)], 10_000],
])('the session timeout is the smallest known value: %s, %s ms', async (setting, ms, responses, givenMs) => {
  const timeout = timeoutWith(responses, givenMs);
  await timeout.update(new Deadline(1_000));
  expect([timeout.setting, timeout.ms, responses]).toEqual([setting, ms, []]);
});

it('the session timeout setting is not requested again for an hour after access was denied', async () => {
  const timeout = timeoutWith([denied(GROUP_AUTHORIZATION_FAILED), told(20_000)]);
  const msAfter = async (minutes: number): Promise<number> => {
    jest.advanceTimersByTime(minutes * 60_000);
    await timeout.update(new Deadline(1_000));
    return timeout.ms;
  };
  expect([await msAfter(0), await msAfter(59), await msAfter(2)]).toEqual([45_000, 45_000, 20_000]);
});
