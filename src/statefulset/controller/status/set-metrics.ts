// The controller's metrics: those of Kubernetes' own controller (SS-840), and for each OrdinalSet
// what kube-state-metrics reports for a StatefulSet.
import { keyOf, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals } from '../../../core/api/ordinal/members.ts';
import {
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  statefulSets,
} from '../../../core/api/resources.ts';
import type { Metric, MetricLabels, MetricSink } from '../../../core/base/metric-registry.ts';
import type { Lister } from '../../../core/client/informer.ts';
import type { Plan } from '../plan/snapshot.ts';
import type { TrackedCache } from '../set-caches.ts';
import type { SetKind } from '../set-kind.ts';

const MAX_UNAVAILABLE: Metric = {
  name: 'statefulset_controller_statefulset_max_unavailable',
  type: 'gauge',
  help: 'Maximum number of unavailable pods allowed during StatefulSet rolling updates',
};
const UNAVAILABLE: Metric = {
  name: 'statefulset_controller_statefulset_unavailable_replicas',
  type: 'gauge',
  help: 'Current number of unavailable pods in StatefulSet',
};
const STALE_SKIPS: Metric = {
  name: 'statefulset_controller_stale_sync_skips_total',
  type: 'counter',
  help: 'Number of StatefulSet syncs that were skipped because a cache was stale',
};

const RESOURCES = {
  pods,
  claims: persistentVolumeClaims,
  sets: statefulSets,
  budgets: podDisruptionBudgets,
};

export interface SetMetrics {
  /** A sync was skipped for this cache (SS-801). */
  skipped(cache: TrackedCache): void;
  /**
   * Records the metrics of a plan, which exist only with the feature gate
   * MaxUnavailableStatefulSet.
   */
  planned(set: AnySet, plan: Plan): void;
  /** The set of `namespace/name` is gone. */
  gone(key: string): void;
}

/** Without a sink nothing is counted. */
export function createSetMetrics(sink: MetricSink | undefined): SetMetrics {
  const published = new Map<string, MetricLabels>();
  return {
    skipped(cache) {
      const { group, resource } = RESOURCES[cache];
      sink?.count(STALE_SKIPS, { group, resource });
    },
    planned(set, { budget }) {
      if (!budget || !sink) return;
      const labels = labelsOf(set);
      published.set(keyOf(set), labels);
      sink.set(MAX_UNAVAILABLE, labels, budget.maxUnavailable);
      sink.set(UNAVAILABLE, labels, budget.unavailable);
    },
    gone(key) {
      const labels = published.get(key);
      if (!labels || !published.delete(key)) return;
      for (const metric of [MAX_UNAVAILABLE, UNAVAILABLE]) sink?.remove(metric, labels);
    },
  };
}

function labelsOf(set: AnySet): MetricLabels {
  return {
    statefulset_namespace: namespaceOf(set),
    statefulset_name: nameOf(set),
    pod_management_policy: set.spec?.podManagementPolicy ?? '',
  };
}

const gauge = (name: string, help: string): Metric => ({
  name: `ordinalset_${name}`,
  type: 'gauge',
  help,
});

const DESIRED = gauge('replicas', 'Desired number of pods, without offline members');
const CONDITION = gauge('status_condition', '1 if the condition is true, else 0');
const GAUGES: readonly (readonly [
  Metric,
  (set: AnySet) => number | bigint | boolean | undefined,
])[] = [
  [gauge('metadata_generation', 'Generation of the spec'), (set) => set.metadata.generation],
  [gauge('spec_paused', '1 if the rollout is paused'), (set) => set.spec?.paused],
  [
    gauge('status_observed_generation', 'Generation that the controller has acted on'),
    (set) => set.status?.observedGeneration,
  ],
  [gauge('status_replicas', 'Pods that exist'), (set) => set.status?.replicas],
  [gauge('status_replicas_ready', 'Pods that are ready'), (set) => set.status?.readyReplicas],
  [
    gauge('status_replicas_available', 'Pods that have been ready for minReadySeconds'),
    (set) => set.status?.availableReplicas,
  ],
  [
    gauge('status_replicas_updated', 'Pods that have the newest template'),
    (set) => set.status?.updatedReplicas,
  ],
  [
    gauge('status_updating', '1 if the current and the update revision differ'),
    ({ status }) => status?.currentRevision !== status?.updateRevision,
  ],
];

type Series = readonly [metric: Metric, labels: MetricLabels, value: number];

/** Reads the cache at each scrape, so a set whose sync fails, or is invalid, is reported too. */
export function publishOrdinalSetMetrics(
  sink: MetricSink,
  kind: SetKind,
  sets: Lister<AnySet>,
): void {
  let published: readonly Series[] = [];
  const byVersion = new WeakMap<AnySet, readonly Series[]>();
  sink.beforeReading?.(() => {
    for (const [metric, labels] of published) sink.remove(metric, labels);
    published = sets.list().flatMap((set) => {
      const series = byVersion.get(set) ?? seriesOf(set, kind);
      byVersion.set(set, series);
      return series;
    });
    for (const series of published) sink.set(...series);
  });
}

function seriesOf(set: AnySet, kind: SetKind): Series[] {
  const labels = { namespace: namespaceOf(set), ordinalset: nameOf(set) };
  // The ordinals of an invalid set may be too many to count.
  const isValid = kind.faultsOf(set).length === 0;
  return [
    [DESIRED, labels, isValid ? desiredOrdinals(set).count : (set.spec?.replicas ?? 1)],
    ...GAUGES.map(([metric, read]): Series => [metric, labels, Number(read(set) ?? 0)]),
    ...(set.status?.conditions ?? []).map(({ type, status, reason = '' }): Series => [
      CONDITION,
      { ...labels, condition: type, reason },
      Number(status === 'True'),
    ]),
  ];
}
