// Finds what must stop an apply before it changes anything, from what `ordinal plan` reports.
import { jsonText } from '../../core/api/meta/exact-json.ts';
import { nameOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { isForbidden } from '../../core/api/meta/status-error.ts';
import { persistentVolumeClaims } from '../../core/api/resources.ts';
import { isLoss, type Concern } from '../../core/base/pure/concern.ts';
import { concernText } from '../../core/base/pure/warning.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { withRepeatedReads } from '../../core/client/repeated-reads.ts';
import { inSharedPhase } from '../../core/client/shared-lists.ts';
import { forecast, type Forecast, type ForecastOptions } from '../explain/forecast.ts';
import { lintApply } from '../lint/render/lint-in-cluster.ts';
import { distinct, unfinishedCheck } from '../objects/review-data.ts';
import { examineChangedDatabases } from './examine-databases.ts';
import { isDatabase, isWorkloadOrVolume } from './plan/workload-kinds.ts';
import { findRefused, type ForecastManifest, type RefusedManifest } from './refused-manifests.ts';

export interface ApplyReview {
  readonly forecasts: readonly Forecast[];
  readonly refused: readonly RefusedManifest[];
  /** The warnings come first, then the losses, and last why a check could not finish. */
  readonly concerns: readonly Concern[];
}

/** Namespaces and CRDs come first, because other objects cannot be created without them. */
export function inOrderOfApply(manifests: readonly KubernetesObject[]): KubernetesObject[] {
  const rank = ({ kind }: KubernetesObject) =>
    Number(kind !== 'Namespace' && kind !== 'CustomResourceDefinition');
  return manifests.toSorted((left, right) => rank(left) - rank(right));
}

/** Changes no object of the user. Throws StatusError if an object cannot be read. */
export async function reviewApply(
  given: OpenCluster,
  manifests: readonly KubernetesObject[],
  options: Omit<ForecastOptions, 'namespace'>,
): Promise<ApplyReview> {
  const cluster = inSharedPhase(withRepeatedReads(given, options.clock));
  const { client, namespace } = cluster;
  const failures: unknown[] = [];
  const onUnfinished = (error: unknown) => void failures.push(error);
  const foreseen = await forecast(client, manifests, { ...options, namespace, onUnfinished });
  const all = withManifests(foreseen, manifests);
  const refused = await findRefused(client, all);
  if (refused.length > 0) return { forecasts: foreseen, refused, concerns: [] };
  const linted = await lintApply(manifests, { cluster, accepted: [] }).catch(onUnfinished);
  const { forecasts, ofForecasts, ofLint } = await examineChangedDatabases(given, {
    forecasts: foreseen,
    linted,
  });
  const changed = all.filter(
    ({ forecast, manifest }) => forecast.change === 'update' && isWorkloadOrVolume(manifest),
  );
  await assertClaimsAreReadable(cluster, changed).catch(onUnfinished);
  const causes = failures
    .filter((failure) => changed.length > 0 || !isForbidden(failure))
    .map((failure) => ({ ...unfinishedCheck(failure), object: 'the manifests' }));
  const found = [...ofLint, ...ofForecasts].toSorted(
    (a, b) => Number(isLoss(a)) - Number(isLoss(b)),
  );
  return { forecasts, refused, concerns: [...found, ...distinct(causes)] };
}

/** An apply has several objects, so each of its concerns names one. */
export const textWithObject = (concern: Concern) => `${concern.object}: ${concernText(concern)}`;

/** Each manifest has a forecast, which those of an operator's sets may follow. */
function withManifests(forecasts: readonly Forecast[], manifests: readonly KubernetesObject[]) {
  let next = 0;
  return forecasts.flatMap((one): ForecastManifest[] => {
    const candidate = manifests[next];
    if (candidate && one.object === `${candidate.kind}/${nameOf(candidate)}`) next++;
    const manifest = manifests[next - 1];
    return manifest ? [{ manifest, forecast: one }] : [];
  });
}

/** The checks go on without the PVCs, but then cannot see, for example, that one is deleted. */
async function assertClaimsAreReadable(
  { client }: OpenCluster,
  changed: readonly ForecastManifest[],
) {
  const withClaims = changed.filter(
    ({ manifest }) =>
      isDatabase(manifest) ||
      /"(persistentVolumeClaim|volumeClaimTemplates)":/.test(jsonText(manifest)),
  );
  for (const namespace of new Set(
    withClaims.flatMap((manifest) => manifest.forecast.namespace ?? []),
  )) {
    await client.resource(persistentVolumeClaims).list({ namespace, limit: 1 });
  }
}
