import { isListComplete } from '../../admin/describe';
import { STORES } from '../../admin/groups/committedOffsets';
import type { Survey } from '../../admin/survey';
import type { MonotonicMs } from '../../common/delay';
import { ConnectorError } from '../../common/errors';
import { withOptionNames } from '../optionSettings';
import { spanAt } from './LagSeries';
import { axisOf, shownErrors, TrackedGroup, type Round } from './TrackedGroup';
import { byUrgency, type Events, type GroupsView, type Status } from './views';

const CHART_POINTS = 360;
const SPARKLINE_POINTS = 60;

/** The state behind the monitor's web page: the most recently read data of each group, and its history. */
export class MonitorState {
  readonly #setup: Pick<Status, 'cluster' | 'intervalMs'>;
  readonly #groups = new Map<string, TrackedGroup>();
  /**
   * When the cluster was first read successfully. The points of the lag charts are placed relative to this time. The
   * value comes from the monotonic clock, so that a change of the system time cannot reorder the points.
   */
  #firstRoundMs: MonotonicMs | undefined;
  /** The result of the last successful poll of the cluster, or null before the first one. */
  #round: Round | null = null;
  /** Why the latest poll reached no broker, or null if it reached one. */
  #failure: ConnectorError | null = null;
  #neverListed: GroupsView['neverListed'] = STORES;

  constructor(setup: Pick<Status, 'cluster' | 'intervalMs'>) {
    this.#setup = setup;
  }

  update(result: Survey | ConnectorError): void {
    if (ConnectorError.is(result)) {
      this.#failure = result;
      for (const group of this.#groups.values()) group.interrupt();
      return;
    }
    const nowMs = performance.now();
    const ageMs = nowMs - (this.#firstRoundMs ??= nowMs);
    const round: Round = {
      survey: result,
      fine: spanAt(result.atMs, ageMs, CHART_POINTS, this.#setup.intervalMs),
      coarse: spanAt(result.atMs, ageMs, SPARKLINE_POINTS, this.#setup.intervalMs),
    };
    const reports = new Map(result.reports.map((report) => [report.description.group, report]));
    for (const [name, group] of this.#groups)
      if (!group.update(reports.get(name), round)) this.#groups.delete(name);
    for (const [name, report] of reports)
      if (!this.#groups.has(name)) this.#groups.set(name, new TrackedGroup(report, round));
    this.#round = round;
    this.#neverListed = this.#neverListed.filter((store) => result.unlisted.includes(store));
    // ZooKeeper alone cannot tell any group's lag, so the page treats the loss of all brokers as a failed poll.
    this.#failure = ConnectorError.is(result.brokers) ? result.brokers : null;
  }

  status(): Status {
    const survey = this.#round?.survey;
    return {
      ...this.#setup,
      nowMs: Date.now(),
      readAtMs: survey?.atMs ?? null,
      failure: this.#failure && withOptionNames(this.#failure.message),
      errors: shownErrors(survey?.errors ?? []),
    };
  }

  /** Returns the list of all groups. Like `groupView`, it returns null until the cluster has been read once. */
  groupsView(): GroupsView | null {
    if (this.#round === null) return null;
    const groups = Array.from(this.#groups.values(), (group) => group.row()).sort(byUrgency);
    const { survey, coarse } = this.#round;
    return { groups, unlisted: survey.unlisted, neverListed: this.#neverListed, axis: axisOf(coarse) };
  }

  groupView(name: string): Events['group'] | null {
    if (this.#round === null) return null;
    const isMissing = this.#failure === null && isListComplete(this.#round.survey);
    return (
      this.#groups.get(name)?.view(this.#round) ??
      (isMissing ? { exists: false } : { exists: null, neverListed: this.#neverListed })
    );
  }
}
