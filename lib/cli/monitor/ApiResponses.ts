import { isListComplete, listOf } from '../../admin/describe';
import type { Survey } from '../../admin/survey';
import { ConnectorError } from '../../common/errors';
import { excerpt } from '../../common/excerpt';
import { METRICS_TYPE, metricsOf } from './metrics';

const JSON_TYPE = 'application/json; charset=utf-8';

export interface Reply {
  readonly status: number;
  readonly type: string;
  readonly body: Buffer | string;
  readonly headers?: Readonly<Record<string, string>>;
}

export function plainReply(status: number, text: string, headers: Reply['headers'] = {}): Reply {
  return { status, type: 'text/plain; charset=utf-8', body: `${text}\n`, headers };
}

/**
 * The responses of the JSON API and of `/metrics`, built from one attempt to read the groups from the cluster. If that
 * attempt failed, the responses report the failure. Unlike the monitor's web page, they never fall back on older data.
 */
export class ApiResponses {
  readonly #result: Survey | ConnectorError;
  /** A cache of encoded response bodies, so that each large body is encoded only once per poll. */
  readonly #encoded = new Map<string, Buffer>();

  constructor(result: Survey | ConnectorError) {
    this.#result = result;
  }

  groups(): Reply {
    const survey = this.#result;
    if (ConnectorError.is(survey)) return refusal(503, [survey.message]);
    return this.#json('groups', survey, () => listOf(survey));
  }

  group(name: string): Reply {
    const survey = this.#result;
    if (ConnectorError.is(survey)) return refusal(503, [survey.message]);
    const report = survey.reports.find(({ description }) => description.group === name);
    if (report !== undefined) return this.#json(`group ${name}`, survey, () => report.description);
    if (isListComplete(survey)) return refusal(404, [`group ${excerpt(name)} was not found`]);
    return refusal(503, [
      `group ${excerpt(name)} was not found, but some groups cannot be listed`,
      ...survey.errors,
    ]);
  }

  metrics(): Reply {
    const body = this.#once('metrics', () =>
      metricsOf(ConnectorError.is(this.#result) ? null : this.#result),
    );
    return { status: 200, type: METRICS_TYPE, body };
  }

  #json(key: string, { atMs }: Survey, value: () => object): Reply {
    return {
      status: 200,
      type: JSON_TYPE,
      body: this.#once(key, () => `${JSON.stringify(value())}\n`),
      headers: { Age: String(Math.max(0, Math.floor((Date.now() - atMs) / 1000))) },
    };
  }

  #once(key: string, text: () => string): Buffer {
    const body = this.#encoded.get(key) ?? Buffer.from(text());
    this.#encoded.set(key, body);
    return body;
  }
}

function refusal(status: number, errors: readonly string[]): Reply {
  return { status, type: JSON_TYPE, body: `${JSON.stringify({ errors })}\n` };
}
