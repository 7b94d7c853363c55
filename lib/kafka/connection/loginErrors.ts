import { ConnectorError } from '../../common/errors';
import { errorText } from '../../common/errorText';
import type { DescribedLogin } from '../../security/connectionSecurity';
import { ILLEGAL_SASL_STATE, UNSUPPORTED_SASL_MECHANISM } from '../protocol/errorCodes';
import { errorName } from '../protocol/errorNames';

const MAX_SHOWN_CHARACTERS = 300;

/** The cause of a login that was aborted while it waited for its mechanism, not for the broker. */
export class MechanismInterrupted extends Error {
  override readonly name = 'MechanismInterrupted';
}

export function loginAborted(broker: string, reason: unknown): ConnectorError {
  const cause = new MechanismInterrupted('the SASL mechanism had not returned its token yet', {
    cause: reason,
  });
  return new ConnectorError('BROKER_UNREACHABLE', `broker ${broker}: authentication was aborted`, {
    broker,
    cause,
  });
}

export function handshakeRefused(
  broker: string,
  { mechanism }: DescribedLogin,
  { errorCode, mechanisms }: { readonly errorCode: number; readonly mechanisms: readonly string[] },
): ConnectorError {
  const start = `broker ${broker} rejects the SASL mechanism ${mechanism} (${errorName(errorCode)})`;
  const context = { broker, brokerCode: errorCode };
  if (errorCode === UNSUPPORTED_SASL_MECHANISM) {
    const theirs = mechanisms.length === 0 ? 'none' : shown(mechanisms.join(', '));
    return new ConnectorError(
      'BROKER_ERROR',
      `${start}: it supports ${theirs}; check sasl.mechanism`,
      context,
    );
  }
  const advice =
    errorCode === ILLEGAL_SASL_STATE ? ': this listener does not use SASL; check security.protocol' : '';
  return new ConnectorError('BROKER_ERROR', `${start}${advice}`, context);
}

export function loginRefused(
  broker: string,
  { mechanism, who, source }: DescribedLogin,
  why: string,
  details: { readonly brokerCode?: number; readonly cause?: unknown } = {},
): ConnectorError {
  const text = `broker ${broker} rejects ${who} with ${mechanism}: ${why}; check ${source}`;
  return new ConnectorError('BROKER_ERROR', text, { broker, ...details });
}

/** The error is not kept as the cause: those of HTTP clients, for example, contain the request with its secrets. */
export function mechanismFailed(
  broker: string,
  { mechanism, source }: DescribedLogin,
  error: unknown,
): ConnectorError {
  const text = `cannot log in to broker ${broker} with ${mechanism}: ${shown(errorText(error))}; check ${source}`;
  return new ConnectorError('BROKER_ERROR', text, { broker });
}

/** Shortens text from an unauthenticated server and removes control characters. */
export function shown(text: string): string {
  return text.slice(0, MAX_SHOWN_CHARACTERS).replace(/\p{C}+/gu, ' ');
}
