// The review of `apply` for a change that comes without a manifest: that of `scale`, of `rollout`,
// or of a button of the dashboard.
import { isBuiltIn } from '../../core/api/meta/built-in.ts';
import { namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { isForbidden } from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { discardingHomeOf } from '../../core/api/ordinal/fence-marks.ts';
import { isLoss, type Concern } from '../../core/base/pure/concern.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { withRepeatedReads } from '../../core/client/repeated-reads.ts';
import { setKindOf } from '../explain/forecast-set-change.ts';
import { forecastChange, type ChangeOptions, type Forecast } from '../explain/forecast.ts';
import { kindAndNameOf } from '../lint/plan/object-names.ts';
import { lintLiveChange } from '../lint/render/lint-in-cluster.ts';
import {
  fatesAfterScaling,
  remoteClaimsKeptBy,
  type ScaleChange,
} from '../objects/plan/claim-fates.ts';
import {
  mayHoldData,
  reviewData,
  unfinishedCheck,
  type DataReview,
} from '../objects/review-data.ts';
import { argumentError } from '../objects/select-objects.ts';
import { isLostDatabase } from '../stops/plan/stop-losses.ts';
import { examineChangedDatabases } from './examine-databases.ts';

export interface ChangeReview extends DataReview {
  readonly forecasts: readonly Forecast[];
}

export interface ObjectChange {
  readonly live: KubernetesObject;
  readonly wanted: KubernetesObject;
}

/**
 * Changes no object of the user. Pipelines have narrow roles, so a missing permission is only a
 * warning. Any other failure of the check is a risk.
 */
export async function reviewChange(
  cluster: OpenCluster,
  change: ObjectChange,
  options: ChangeOptions,
): Promise<ChangeReview> {
  const { forecasts, ofForecasts, ofLint, failure } = await examine(cluster, change, options);
  const unchecked = uncheckedOf(failure, change.live);
  const rest = isForbidden(failure) ? unchecked.map(onlyWarning) : unchecked;
  return { forecasts, concerns: [...ofForecasts, ...ofLint, ...rest], kept: [] };
}

const onlyWarning = (concern: Concern): Concern => ({ ...concern, severity: 'warning' });

function uncheckedOf(failure: unknown, object: KubernetesObject): Concern[] {
  const matters = failure !== undefined && (!isForbidden(failure) || mayHoldData(object));
  return matters ? [unfinishedCheck(failure)] : [];
}

/**
 * Changes nothing. A scale-down that cannot be checked is a risk, whatever the cause. Throws
 * OrdinalError for the copy of a set in another cluster.
 */
export async function reviewScaling(
  cluster: OpenCluster,
  changes: readonly ScaleChange[],
  options: ChangeOptions,
): Promise<ChangeReview> {
  const reviews: ChangeReview[] = [];
  for (const change of changes.filter(({ from, to }) => from !== to)) {
    const review = setKindOf(change.object) ? reviewScaledSet : reviewScaledOther;
    reviews.push(await review(cluster, change, options));
  }
  return {
    forecasts: reviews.flatMap(({ forecasts }) => forecasts),
    concerns: reviews.flatMap(({ concerns }) => concerns),
    kept: reviews.flatMap(({ kept }) => kept),
  };
}

type ScalingReview = (
  cluster: OpenCluster,
  change: ScaleChange,
  options: ChangeOptions,
) => Promise<ChangeReview>;

/** The findings of `lint` are only warnings here, because they leave the PVCs alone. */
const reviewScaledSet: ScalingReview = async (cluster, change, options) => {
  const { object, from, to } = change;
  assertNoCopy(object);
  const { forecasts, ofForecasts, ofLint, failure } = await examine(
    cluster,
    scaled(change),
    options,
  );
  const unchecked = uncheckedOf(failure, object);
  const named = (name: string) => ({ metadata: { name, namespace: namespaceOf(object) } });
  return {
    forecasts,
    concerns: [
      ...ofForecasts,
      ...ofLint.map(onlyWarning),
      ...(to < from ? unchecked : unchecked.map(onlyWarning)),
    ],
    kept: [
      ...forecasts.flatMap(({ keptClaims = [] }) => keptClaims.map(named)),
      ...remoteClaimsKeptBy(change),
    ],
  };
};

function assertNoCopy(set: AnySet): void {
  const home = discardingHomeOf(set);
  if (home === undefined) return;
  throw argumentError(
    `cannot scale ${kindAndNameOf(set)}: it is a copy of the set in cluster ${home}, which would discard the change`,
    `run the command with --context ${home}`,
  );
}

const reviewScaledOther: ScalingReview = async (cluster, change, options) => {
  const { object, from, to } = change;
  const targets = to < from ? [object] : [];
  const review = await reviewData(cluster.client, targets, (known) =>
    fatesAfterScaling(change, known),
  );
  if (!isBuiltIn(object)) return { ...review, forecasts: [] };
  const { ofForecasts, ofLint } = await examine(cluster, scaled(change), options);
  // `review` already has the losses of PVCs.
  const concerns = [
    ...review.concerns,
    ...ofForecasts.filter((concern) => !isLoss(concern) || isLostDatabase(concern)),
    ...ofLint.filter((concern) => !isLoss(concern)),
  ];
  return { ...review, concerns, forecasts: [] };
};

function scaled({ object, to }: ScaleChange): ObjectChange {
  const wanted = { ...object, spec: { ...(object as AnySet).spec, replicas: to } };
  return { live: object, wanted };
}

async function examine(given: OpenCluster, change: ObjectChange, options: ChangeOptions) {
  const { client } = withRepeatedReads(given, options.clock);
  const failures: unknown[] = [];
  const onFailure = (error: unknown) => void failures.push(error);
  const foreseen = await forecastChange(client, change, options).catch(onFailure);
  // The controller does not carry out an invalid spec.
  const linted = foreseen?.refusal
    ? undefined
    : await lintLiveChange(client, change).catch(onFailure);
  const examined = await examineChangedDatabases(given, {
    forecasts: foreseen ? [foreseen] : [],
    linted,
  });
  return { ...examined, failure: failures.find((failure) => !isForbidden(failure)) ?? failures[0] };
}
