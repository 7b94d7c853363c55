import { ConnectorError } from '../../lib/common/errors';

/** The ConnectorError that a call throws. Fails the test if the call throws anything else, or nothing. */
export function connectorErrorOf(call: () => unknown): ConnectorError {
  try {
    call();
  } catch (error) {
    if (ConnectorError.is(error)) return error;
    throw error;
  }
  throw new Error('The call has not thrown');
}
