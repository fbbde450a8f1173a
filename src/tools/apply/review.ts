// Finds what must stop an apply before it changes anything, from what `ordinal plan` reports.
import { jsonText } from '../../core/api/meta/exact-json.ts';
import { nameOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { isForbidden } from '../../core/api/meta/status-error.ts';
import { persistentVolumeClaims } from '../../core/api/resources.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { withRepeatedReads } from '../../core/client/repeated-reads.ts';
import { inSharedPhase } from '../../core/client/shared-lists.ts';
import { forecast, type Forecast, type ForecastOptions } from '../explain/forecast.ts';
import { lintApply } from '../lint/render/lint-in-cluster.ts';
import { uncheckedText } from '../objects/review-data.ts';
import { examineChangedDatabases } from './examine-databases.ts';
import type { ObjectMessage } from './plan/lint-remarks.ts';
import { isDatabase, isWorkloadOrVolume } from './plan/workload-kinds.ts';
import { findRefused, type ForecastManifest, type RefusedManifest } from './refused-manifests.ts';

export interface ApplyReview {
  readonly forecasts: readonly Forecast[];
  readonly refused: readonly RefusedManifest[];
  /** What the user has to confirm. */
  readonly losses: readonly ObjectMessage[];
  /** Why the check for losses could not finish. The user has to confirm that too. */
  readonly unchecked: readonly ObjectMessage[];
  /** What the user should know, but need not confirm. */
  readonly warnings: readonly ObjectMessage[];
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
  if (refused.length > 0)
    return { forecasts: foreseen, refused, losses: [], unchecked: [], warnings: [] };
  const linted = await lintApply(manifests, { cluster, accepted: [] }).catch(onUnfinished);
  const { forecasts, remarks: ofLint } = await examineChangedDatabases(given, {
    forecasts: foreseen,
    linted,
  });
  const ofForecasts = (textsOf: (one: Forecast) => readonly string[]) =>
    forecasts.flatMap((one) =>
      textsOf(one).map((message) => ({ object: one.object.toLowerCase(), message })),
    );
  const changed = all.filter(
    ({ forecast, manifest }) => forecast.change === 'update' && isWorkloadOrVolume(manifest),
  );
  await assertClaimsAreReadable(cluster, changed).catch(onUnfinished);
  const causes = failures
    .filter((failure) => changed.length > 0 || !isForbidden(failure))
    .map(uncheckedText);
  const unchecked = [...new Set(causes)].map((message) => ({ object: 'the manifests', message }));
  const losses = [...(ofLint?.losses ?? []), ...ofForecasts((one) => one.losses ?? [])];
  const warnings = [...(ofLint?.warnings ?? []), ...ofForecasts(otherWarningsOf)];
  return { forecasts, refused, losses, unchecked, warnings };
}

/** Everything that the user has to confirm, each with its object. */
export const risksOf = ({ losses, unchecked }: ApplyReview): string[] =>
  [...losses, ...unchecked].map(objectMessageText);

export const objectMessageText = ({ object, message }: ObjectMessage): string =>
  `${object}: ${message.replace(/^warning: /, '')}`;

export const otherWarningsOf = ({ warnings = [], losses = [] }: Partial<Forecast>) =>
  warnings.filter((warning) => !losses.includes(warning));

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
