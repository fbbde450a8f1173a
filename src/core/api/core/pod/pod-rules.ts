// The API server's rules for pods.
import { defineKind, specDiffers } from '../../define-kind.ts';
import type { LabelSelector, Pod, PodAffinityTerm } from '../../generated/types.ts';
import { fieldPath } from '../../meta/field-errors.ts';
import { subdomainName } from '../object-meta-validation.ts';
import { ipWarnings } from '../service/ip-warnings.ts';
import { fillAppArmorProfiles } from './app-armor.ts';
import { dropDisabledFields } from './disabled-fields.ts';
import { podDefaults, syncPodIps, syncServiceAccount } from './pod-defaults.ts';
import { podQosClass } from './pod-resources.ts';
import { validatePodStatus } from './pod-status-validation.ts';
import { validatePodUpdate } from './pod-update-validation.ts';
import { validatePod } from './pod-validation.ts';
import { hostnameWarnings, podWarnings } from './pod-warnings.ts';

export const podRules = defineKind<Pod>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: true,
  specChanged: specDiffers,
  initialStatus: (pod) => ({ phase: 'Pending', qosClass: podQosClass(pod) }),
  fieldSelectors: {
    'spec.nodeName': ({ spec }) => spec?.nodeName ?? '',
    'spec.restartPolicy': ({ spec }) => spec?.restartPolicy ?? '',
    'spec.schedulerName': ({ spec }) => spec?.schedulerName ?? '',
    'spec.serviceAccountName': ({ spec }) => spec?.serviceAccountName ?? '',
    'spec.hostNetwork': ({ spec }) => String(spec?.hostNetwork ?? false),
    'status.phase': ({ status }) => status?.phase ?? '',
    'status.podIP': ({ status }) => status?.podIPs?.[0]?.ip ?? '',
    // As upstream, this field selector is accepted, but its value is empty for every pod.
    'status.podIPs': () => '',
    'status.nominatedNodeName': ({ status }) => status?.nominatedNodeName ?? '',
    'spec.host': ({ spec }) => spec?.nodeName ?? '',
  },
  applyDefaults: podDefaults,
  prepareForCreate(pod, context) {
    if (pod.spec) syncServiceAccount(pod.spec);
    dropDisabledFields(pod.spec, undefined, context);
    addGatedCondition(pod, context.now);
    mergeLabelKeys(pod);
    fillAppArmorProfiles(pod);
  },
  prepareForUpdate({ spec }, old, context) {
    if (spec) syncServiceAccount(spec);
    dropDisabledFields(spec, old.spec, context);
  },
  prepareForStatusUpdate: prepareStatus,
  validate: validatePod,
  validateUpdate: validatePodUpdate,
  validateStatusUpdate: validatePodStatus,
  warnings(pod, old) {
    if (old !== undefined) return [];
    return [...hostnameWarnings(pod.metadata, "the Pod's hostname"), ...podWarnings(pod)];
  },
  statusWarnings: ({ status }) =>
    (['podIPs', 'hostIPs'] as const).flatMap((field) =>
      (status?.[field] ?? []).flatMap(({ ip }, index) => [
        ...ipWarnings(ip, fieldPath('status', field).index(index).child('ip')),
      ]),
    ),
});

/** Gives a new pod with scheduling gates the condition that explains why it is not scheduled. */
function addGatedCondition({ spec, status }: Pod, now: string): void {
  if (status === undefined || (spec?.schedulingGates ?? []).length === 0) return;
  status.conditions = [
    {
      type: 'PodScheduled',
      status: 'False',
      reason: 'SchedulingGated',
      message: 'Scheduling is blocked due to non-empty scheduling gates',
      lastTransitionTime: now,
      // Pod conditions always serialize this field, even when it is null (see go-shape.ts).
      lastProbeTime: null as never,
    },
  ];
}

/**
 * Merges `matchLabelKeys` and `mismatchLabelKeys` into the label selectors of a new pod, with the
 * values of the pod's own labels.
 */
function mergeLabelKeys({ metadata, spec }: Pod): void {
  const labels = metadata.labels ?? {};
  for (const { matchLabelKeys, labelSelector } of spec?.topologySpreadConstraints ?? []) {
    addLabelKeys(labelSelector, { keys: matchLabelKeys, operator: 'In', labels });
  }
  if (!spec?.affinity) return;
  const { podAffinity, podAntiAffinity } = spec.affinity;
  for (const affinity of [podAffinity, podAntiAffinity]) {
    const terms: PodAffinityTerm[] = [
      ...(affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(
        (preferred) => preferred.podAffinityTerm,
      ),
      ...(affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ];
    for (const { matchLabelKeys, mismatchLabelKeys, labelSelector } of terms) {
      addLabelKeys(labelSelector, { keys: matchLabelKeys, operator: 'In', labels });
      addLabelKeys(labelSelector, { keys: mismatchLabelKeys, operator: 'NotIn', labels });
    }
  }
}

function addLabelKeys(
  selector: LabelSelector | undefined,
  added: {
    keys: readonly string[] | undefined;
    operator: 'In' | 'NotIn';
    labels: Record<string, string>;
  },
): void {
  if (selector === undefined) return;
  for (const key of added.keys ?? []) {
    const value = added.labels[key];
    if (value === undefined) continue;
    selector.matchExpressions ??= [];
    selector.matchExpressions.push({ key, operator: added.operator, values: [value] });
  }
}

/** A status update cannot change owners or the deletion timestamp, or clear certain fields. */
function prepareStatus(pod: Pod, old: Pod): void {
  const { metadata } = pod;
  delete metadata.deletionTimestamp;
  if (old.metadata.ownerReferences === undefined) delete metadata.ownerReferences;
  else metadata.ownerReferences = old.metadata.ownerReferences;
  pod.status ??= {};
  const { status } = pod;
  const before = old.status;
  if (before?.qosClass !== undefined) status.qosClass ||= before.qosClass;
  if (before?.observedGeneration) status.observedGeneration ||= before.observedGeneration;
  for (const condition of status.conditions ?? []) {
    const known = before?.conditions?.find(({ type }) => type === condition.type);
    if (known?.observedGeneration) condition.observedGeneration ||= known.observedGeneration;
  }
  syncPodIps(pod);
}
