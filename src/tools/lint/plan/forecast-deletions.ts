// In a cluster, the forecast knows which PVCs a set deletes. Its answer replaces that of the model,
// which sees only two manifests.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { Change } from './change.ts';
import { findingOf } from './find-problems.ts';
import type { Acceptance, Finding } from './finding.ts';
import { identityOf } from './object-names.ts';
import { scaleDownProblem } from './rules/pvc-deleted.ts';

/** The part of a forecast that is needed here. */
interface SetForecast {
  /** `StatefulSet/web`. */
  readonly object: string;
  readonly namespace?: string;
  readonly deletedClaims?: readonly { name: string; cause: string; hasData: boolean }[];
  readonly warnings?: readonly { readonly rule: string }[];
}

export function withForecastDeletions(
  { findings, change }: { findings: readonly Finding[]; change: Change },
  forecasts: readonly SetForecast[],
  accepted: readonly Acceptance[],
): Finding[] {
  const known = new Set<string>();
  const forecastOf = (object: KubernetesObject) =>
    forecasts.find(
      (forecast) =>
        forecast.object === `${object.kind}/${nameOf(object)}` &&
        forecast.namespace === namespaceOf(object),
    );
  const own = [...change.after.workloads].flatMap(([identity, { object }]) => {
    const { deletedClaims } = forecastOf(object) ?? {};
    if (deletedClaims) known.add(identity);
    const lost = deletedClaims?.filter(({ cause, hasData }) => cause === 'retention' && hasData);
    if (!lost?.length) return [];
    const names = lost.map(({ name }) => name);
    const problem = scaleDownProblem(object, names, change);
    return findingOf('pvc-deleted', problem, { change, accepted });
  });
  const others = findings.filter(
    (finding) => !finding.isOfScaleDown || !known.has(identityOf(finding.object)),
  );
  const isRefused = ({ object }: Finding) =>
    forecastOf(object)?.warnings?.some(({ rule }) => rule === 'not-admitted');
  return [...own, ...others.map((one) => (isRefused(one) ? postponed(one, AFTER_ADMISSION) : one))];
}

const AFTER_ADMISSION =
  'First let the API server admit the next pod, and then plan the change again.';

/** The commands prepare a change that would then fail, and most of them stop the application. */
export function postponed(finding: Finding, how: string): Finding {
  const { solved: _solved, ...rest } = finding;
  if (!finding.steps.some(({ commands }) => commands?.length)) return finding;
  return { ...rest, steps: [{ how }] };
}
