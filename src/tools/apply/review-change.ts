// The review of `apply` for a change that comes without a manifest: that of `scale`, of `rollout`,
// or of a button of the dashboard.
import { isBuiltIn } from '../../core/api/meta/built-in.ts';
import { namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { isForbidden } from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { discardingHomeOf } from '../../core/api/ordinal/fence-marks.ts';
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
import { mayHoldData, reviewData, uncheckedText, type DataReview } from '../objects/review-data.ts';
import { argumentError } from '../objects/select-objects.ts';
import { DATA_NOT_ON_PVC_TAG } from '../stops/plan/stop-losses.ts';
import { examineChangedDatabases } from './examine-databases.ts';
import { otherWarningsOf } from './review.ts';

export interface ChangeReview extends DataReview {
  readonly forecasts: readonly Forecast[];
  /** What the user should know, but need not confirm. */
  readonly warnings: readonly string[];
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
  const { forecasts, losses, ofLint, warnings, failure } = await examine(cluster, change, options);
  const unchecked = failure === undefined ? [] : [uncheckedText(failure)];
  const isMinor = isForbidden(failure);
  return {
    forecasts,
    risks: [...losses, ...ofLint, ...(isMinor ? [] : unchecked)],
    warnings: [...warnings, ...(isMinor && mayHoldData(change.live) ? unchecked : [])],
    kept: [],
  };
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
    risks: reviews.flatMap(({ risks }) => risks),
    warnings: reviews.flatMap(({ warnings }) => warnings),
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
  const { forecasts, losses, ofLint, warnings, failure } = await examine(
    cluster,
    scaled(change),
    options,
  );
  const matters = failure !== undefined && (!isForbidden(failure) || mayHoldData(object));
  const unchecked = matters ? [uncheckedText(failure)] : [];
  const named = (name: string) => ({ metadata: { name, namespace: namespaceOf(object) } });
  return {
    forecasts,
    risks: [...losses, ...(to < from ? unchecked : [])],
    warnings: [...warnings, ...ofLint, ...(to < from ? [] : unchecked)],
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
  const linted = isBuiltIn(object) ? await examine(cluster, scaled(change), options) : undefined;
  // `review` already has the losses of PVCs.
  const databases = linted?.losses.filter((loss) => loss.endsWith(DATA_NOT_ON_PVC_TAG)) ?? [];
  const risks = [...review.risks, ...databases];
  return { ...review, risks, forecasts: [], warnings: linted?.warnings ?? [] };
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
  const { forecasts, remarks } = await examineChangedDatabases(given, {
    forecasts: foreseen ? [foreseen] : [],
    linted,
  });
  const [forecast] = forecasts;
  const { losses = [] } = forecast ?? {};
  const messagesOf = (all: readonly { message: string }[] = []) =>
    all.map(({ message }) => message);
  const plain = (text: string) => text.replace(/^warning: /, '');
  return {
    forecasts,
    losses: losses.map(plain),
    ofLint: messagesOf(remarks?.losses),
    warnings: [...otherWarningsOf(forecast ?? {}).map(plain), ...messagesOf(remarks?.warnings)],
    failure: failures.find((failure) => !isForbidden(failure)) ?? failures[0],
  };
}
