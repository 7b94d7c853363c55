import { inspect } from 'node:util';

import { ConnectorError } from '../../../../lib/common/errors';

/** Returns the ConnectorError that rejects `work`; any other outcome fails the spec. */
export async function failureOf(work: Promise<unknown>): Promise<ConnectorError> {
  const [outcome] = await Promise.allSettled([work]);
  if (outcome.status === 'fulfilled')
    throw new Error(`It did not fail, but resolved with ${inspect(outcome.value)}`);
  if (ConnectorError.is(outcome.reason)) return outcome.reason;
  throw outcome.reason;
}
