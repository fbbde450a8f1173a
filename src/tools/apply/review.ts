// Finds what must stop an apply before it changes anything, from what `ordinal plan` reports.
import { nameOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { errorMessage } from '../../core/base/errors.ts';
import { KindFinder } from '../../core/client/kind-finder.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { forecast, type Forecast, type ForecastOptions } from '../explain/forecast.ts';
import { NO_NAMESPACE, NO_PERMISSION } from '../explain/try-apply.ts';
import type { Finding, RuleName } from '../lint/plan/finding.ts';
import { definedKindOf, groupKindOf, kindAndNameOf } from '../lint/plan/object-names.ts';
import { withoutSecrets } from '../lint/plan/without-secrets.ts';
import { lintApply } from '../lint/render/lint-in-cluster.ts';

export interface RefusedManifest {
  readonly manifest: KubernetesObject;
  readonly reason: string;
  readonly forecast: Forecast;
}

export interface ObjectMessage {
  /** `statefulset/web`. */
  readonly object: string;
  readonly message: string;
}

export interface ApplyReview {
  readonly forecasts: readonly Forecast[];
  readonly refused: readonly RefusedManifest[];
  /** What the user has to confirm. */
  readonly losses: readonly ObjectMessage[];
  /** The other errors that the rules of `lint` find in the change. */
  readonly warnings: readonly ObjectMessage[];
}

/** Namespaces and CRDs come first, because other objects cannot be created without them. */
export function inOrderOfApply(manifests: readonly KubernetesObject[]): KubernetesObject[] {
  const rank = ({ kind }: KubernetesObject) =>
    Number(kind !== 'Namespace' && kind !== 'CustomResourceDefinition');
  return manifests.toSorted((left, right) => rank(left) - rank(right));
}

/** Changes nothing. Throws StatusError if an object cannot be read. */
export async function reviewApply(
  cluster: OpenCluster,
  manifests: readonly KubernetesObject[],
  options: Omit<ForecastOptions, 'namespace'>,
): Promise<ApplyReview> {
  const { client, namespace } = cluster;
  const forecasts = await forecast(client, manifests, { ...options, namespace });
  const refused = await findRefused(new KindFinder(client), manifests, forecasts);
  if (refused.length > 0) return { forecasts, refused, losses: [], warnings: [] };
  const ofForecasts = forecasts.flatMap(({ object, losses = [] }) =>
    losses.map((message) => ({ object: object.toLowerCase(), message })),
  );
  const { losses, warnings } = await lintRemarks(cluster, manifests);
  return { forecasts, refused, losses: [...losses, ...ofForecasts], warnings };
}

async function findRefused(
  kinds: KindFinder,
  manifests: readonly KubernetesObject[],
  forecasts: readonly Forecast[],
): Promise<RefusedManifest[]> {
  const namespaces = new Set(manifests.filter(({ kind }) => kind === 'Namespace').map(nameOf));
  const defined = new Set(manifests.map(definedKindOf));
  const refused: RefusedManifest[] = [];
  // Each manifest has a forecast, which those of an operator's sets may follow.
  let next = 0;
  for (const one of forecasts) {
    const candidate = manifests[next];
    if (candidate && one.object === `${candidate.kind}/${nameOf(candidate)}`) next++;
    const manifest = manifests[next - 1];
    if (!manifest) continue;
    const isServed = defined.has(groupKindOf(manifest)) || (await kinds.find(manifest));
    const reason = [
      one.refusal,
      one.untried === NO_PERMISSION && one.change !== 'none' && NO_PERMISSION,
      one.untried === NO_NAMESPACE &&
        !namespaces.has(one.namespace ?? '') &&
        `the namespace ${one.namespace} does not exist; add a Namespace object to the manifests`,
      !isServed &&
        `the API server has no kind ${manifest.kind} in ${manifest.apiVersion}; install its CustomResourceDefinition first`,
    ].find((text) => typeof text === 'string');
    if (reason !== undefined) refused.push({ manifest, reason, forecast: one });
  }
  return refused;
}

/** An error of these rules means that data is deleted, or that pods start without it. */
const OF_LOSS = new Set<RuleName>(['pvc-deleted', 'data-left-behind', 'database-removed']);

const isLoss = ({ rule, severity, losesData }: Finding) =>
  losesData === true || (severity === 'error' && OF_LOSS.has(rule));

/** An accepted loss counts too, because an acceptance outlasts the change that it was meant for. */
async function lintRemarks(cluster: OpenCluster, manifests: readonly KubernetesObject[]) {
  const remarkOf = ({ object, message, rule }: Finding): ObjectMessage => ({
    object: kindAndNameOf(object),
    message: `${message} [${rule}]`,
  });
  try {
    const result = await lintApply(manifests, { cluster, accepted: [] });
    const findings = withoutSecrets(result.findings, result.change);
    const others = findings.filter(
      (one) =>
        !isLoss(one) &&
        (one.severity === 'error' || OF_LOSS.has(one.rule)) &&
        one.accepted === undefined,
    );
    return {
      losses: findings.filter(isLoss).map(remarkOf),
      // The server has accepted the change, whatever the rules expect.
      warnings: others.filter(({ rule }) => rule !== 'upgrade-rejected').map(remarkOf),
    };
  } catch (error) {
    const message = `they were not fully checked for a loss of data: ${errorMessage(error)}`;
    return { losses: [], warnings: [{ object: 'the manifests', message }] };
  }
}
