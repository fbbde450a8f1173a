// In a cluster, the forecast knows which PVCs a set deletes. Its answer replaces that of the model,
// which sees only two manifests.
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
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
}

export function withForecastDeletions(
  { findings, change }: { findings: readonly Finding[]; change: Change },
  forecasts: readonly SetForecast[],
  accepted: readonly Acceptance[],
): Finding[] {
  const known = new Set<string>();
  const own = [...change.after.workloads].flatMap(([identity, { object }]) => {
    const { deletedClaims } =
      forecasts.find(
        (forecast) =>
          forecast.object === `${object.kind}/${nameOf(object)}` &&
          forecast.namespace === namespaceOf(object),
      ) ?? {};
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
  return [...own, ...others];
}
