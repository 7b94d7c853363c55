import { resolveConfig, type ConfigResult } from '../../../../lib/config/resolveConfig';
import { connectorErrorOf } from '../../../support/connectorErrorOf';

const REQUIRED = { 'group.id': 'g', 'zookeeper.connect': 'h1:2181' };

export const PLAIN_LOGIN =
  'org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="pass-word";';
export const SCRAM_LOGIN =
  'org.apache.kafka.common.security.scram.ScramLoginModule required username="alice" password="pass-word";';

export type GivenSettings = Readonly<Record<string, string | undefined>>;

export function resolve(settings: GivenSettings): ConfigResult {
  return resolveConfig({ ...REQUIRED, ...settings });
}

export function problemsOf(settings: GivenSettings): readonly string[] {
  return connectorErrorOf(() => resolve(settings)).context.faults ?? [];
}

/** The problems in these settings if TLS is enabled. */
export function tlsProblemsOf(settings: GivenSettings): readonly string[] {
  return problemsOf({ 'security.protocol': 'SSL', ...settings });
}

export function resolveTls(settings: GivenSettings): ConfigResult {
  return resolve({ 'security.protocol': 'SSL', ...settings });
}
