// CPU, memory and disk of a workload's members over the last minutes, beside their limits.
import type { Pod } from '../../../core/api/generated/types.ts';
import { keyOf, nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { amountOf, sum, type UsageMetric, type Usage } from '../cluster/usage-history.ts';
import type { Workload } from '../cluster/workloads.ts';
import type { Chart, UsageChartsView } from '../protocol.ts';
import { claimView, lastOf } from './claim-view.ts';
import { byName } from './workload-view.ts';

/** More lines would be indistinguishable, so only the top consumers are drawn. */
const SERIES_MAX = 8;

export function usageChartsView(
  { pods, claims }: Workload,
  usage: Usage & { readonly missing: string | undefined },
): UsageChartsView {
  const chart = <T extends KubernetesObject>(
    figure: UsageMetric,
    objects: readonly T[],
    limitOf: (object: T) => number,
  ): Pick<Chart, 'series' | 'limit'> => {
    const valuesOf = (object: T) => usage.values(figure, keyOf(object));
    const drawn = objects
      .filter((object) => valuesOf(object).length > 0)
      .toSorted((a, b) => (lastOf(valuesOf(b)) ?? 0) - (lastOf(valuesOf(a)) ?? 0))
      .slice(0, SERIES_MAX)
      .toSorted((a, b) => byName(nameOf(a), nameOf(b)));
    const limits = drawn.map(limitOf).filter((limit) => limit > 0);
    return {
      series: drawn.map((object) => ({
        name: nameOf(object),
        values: valuesOf(object).map((value) => (Number.isNaN(value) ? null : value)),
      })),
      limit: limits.length === 0 ? undefined : Math.min(...limits),
    };
  };
  const own = claims.filter((claim) => claimView(claim, usage).sharedFreeBytes === undefined);
  const disk = chart('disk', own, (claim) => claimView(claim, usage).capacityBytes);
  const charts: Chart[] = [
    { title: 'CPU', unit: 'cores', ...chart('cpu', pods, (pod) => limitOf(pod, 'cpu')) },
    { title: 'Memory', unit: 'bytes', ...chart('memory', pods, (pod) => limitOf(pod, 'memory')) },
    { title: 'Disk', unit: 'bytes', ...disk },
  ];
  return {
    timesMs: usage.timesMs,
    charts: charts.filter(({ series }) => series.length > 0),
    missing: usage.missing,
  };
}

/** The pod's limit, or 0 if it has none. One unlimited container makes the pod unlimited. */
function limitOf({ spec }: Pod, resource: 'cpu' | 'memory'): number {
  const own = amountOf(spec?.resources?.limits?.[resource]);
  const parts = (spec?.containers ?? []).map(({ resources }) =>
    amountOf(resources?.limits?.[resource]),
  );
  return own > 0 || parts.includes(0) ? own : sum(parts);
}
