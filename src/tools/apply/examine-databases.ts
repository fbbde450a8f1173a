// Joins the forecasts and the findings of `lint`, after a look at the PVCs of each database that
// the command would ask about.
import { isLoss, type Concern } from '../../core/base/pure/concern.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { withExaminedDatabases } from '../explain/forecast-stops.ts';
import type { Forecast } from '../explain/forecast.ts';
import { isLostDatabase } from '../stops/plan/stop-losses.ts';
import {
  asksAboutDatabase,
  lintRemarks,
  withoutDisproved,
  type LintOutcome,
} from './plan/lint-remarks.ts';

export interface ReviewedChange {
  readonly forecasts: readonly Forecast[];
  /** Undefined if `lint` has not run. */
  readonly linted: LintOutcome | undefined | void;
}

/** A look that fails leaves its question in place. */
export async function examineChangedDatabases(cluster: OpenCluster, change: ReviewedChange) {
  let linted = change.linted || undefined;
  const forecasts: Forecast[] = [];
  for (const given of change.forecasts) {
    const wouldAsk =
      given.losses?.some(isLostDatabase) || (linted && asksAboutDatabase(linted, given));
    const examined = wouldAsk
      ? await withExaminedDatabases(cluster, given).catch(() => undefined)
      : undefined;
    forecasts.push(examined?.forecast ?? given);
    if (linted && examined?.isCleared) linted = withoutDisproved(linted, given);
  }
  return {
    forecasts,
    ofForecasts: forecasts.flatMap(concernsOf),
    ofLint: linted ? lintRemarks(linted, forecasts) : [],
  };
}

const concernsOf = ({ object, losses = [], warnings = [] }: Forecast): Concern[] =>
  [...losses, ...warnings.filter((warning) => !isLoss(warning))].map((concern) => ({
    ...concern,
    object: object.toLowerCase(),
  }));
