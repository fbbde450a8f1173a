// A blocker keeps the pods of one workload from being scheduled while their PVCs are restored. It
// is a pod whose required anti-affinity selects them on every node. It does not depend on the
// workload's object, so it also works while Flux or Argo CD recreates that, and after a kill.
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import type {
  LabelSelector,
  PersistentVolumeClaim,
  Pod,
  PodTemplateSpec,
} from '../../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../../core/api/meta/object.ts';
import {
  RESTORE_BLOCKER_KEY,
  blockerSelects,
  isRestoreBlockerPod,
} from '../../../core/api/ordinal/restore-blocker.ts';
import {
  isPartlyRestored,
  restoredFromOf,
  hasKeptData,
} from '../../../core/api/ordinal/restore-marks.ts';
import { PLACED_AS_MEMBER_LABEL } from '../../../core/volume-copy/plan/placement.ts';
import { isTerminal } from '../../../core/workload/plan/pod-state.ts';

/**
 * The label that exempts a workload's already scheduled pods from the blocker's anti-affinity.
 * Without it, the blocker itself could never be scheduled.
 */
export const BEFORE_BLOCKER_LABEL = 'ordinal.dev/before-blocker';
/** The annotation on a blocker or a stopped member that lists the PVCs which that pod protects. */
export const PROTECTED_CLAIMS_ANNOTATION = 'ordinal.dev/claims';
/**
 * On a blocker: the PVCs that had no data when the blocker took effect. No pod can have written to
 * them since.
 */
const UNUSED_CLAIMS = 'ordinal.dev/unused-claims';
/** On a blocker or a stopped member: the Job of the restore that replaces its data. */
export const RESTORED_BY_ANNOTATION = 'ordinal.dev/restored-by';

/**
 * The name of a ConfigMap that is never created. The blocker waits for it forever, and therefore
 * needs no image and runs no process.
 */
const NEVER_CREATED = 'ordinal-blocker-never-starts';
const NODE_FAULTS = ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable'];

export interface BlockerRequest {
  readonly namespace: string;
  readonly name: string;
  readonly selector: LabelSelector;
  readonly labels: Readonly<Record<string, string>>;
}

/** `template` is a helper pod that the namespace admits. */
export function blockerPod({ metadata, spec }: PodTemplateSpec, request: BlockerRequest): Pod {
  const { namespace, name, selector, labels } = request;
  const exempt = [BEFORE_BLOCKER_LABEL, PLACED_AS_MEMBER_LABEL].map((key) => ({
    key,
    operator: 'DoesNotExist',
  }));
  const matchExpressions = [...(selector.matchExpressions ?? []), ...exempt];
  const term = {
    labelSelector: { ...selector, matchExpressions },
    topologyKey: 'kubernetes.io/os',
  };
  const volumeMounts = [{ name: 'never', mountPath: '/never' }];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      ...metadata,
      namespace,
      name,
      labels: { ...metadata?.labels, ...labels, [RESTORE_BLOCKER_KEY]: 'true' },
    },
    spec: {
      ...spec,
      affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } },
      tolerations: [
        ...(spec?.tolerations ?? []).filter(({ key = '' }) => !NODE_FAULTS.includes(key)),
        ...NODE_FAULTS.map((key) => ({ key, operator: 'Exists', effect: 'NoExecute' })),
      ],
      containers: (spec?.containers ?? []).map((container) => ({ ...container, volumeMounts })),
      volumes: [{ name: 'never', configMap: { name: NEVER_CREATED } }],
    },
  };
}

/**
 * Whether the pod has a node and has not ended. The scheduler takes only such pods into account.
 */
export const occupiesNode = (pod: Pod) => !!pod.spec?.nodeName && !isTerminal(pod);

export const isBlockerActive = (blocker: Pod) => occupiesNode(blocker) && !isTerminating(blocker);

const namesIn = ({ metadata }: Pod, key: string) => metadata.annotations?.[key]?.split(',') ?? [];
export const claimsOfBlocker = (blocker: Pod) => namesIn(blocker, PROTECTED_CLAIMS_ANNOTATION);

/** The PVCs on which no container of the application can have run. */
export const unusedClaimsIn = (pods: readonly Pod[]) =>
  new Set(
    pods
      .filter((pod) => isRestoreBlockerPod(pod) && isBlockerActive(pod))
      .flatMap((pod) => namesIn(pod, UNUSED_CLAIMS)),
  );

/** Returns the annotations that add PVCs to a blocker's `CLAIMS` and `UNUSED_CLAIMS` lists. */
export function withClaims(
  blocker: Pod,
  added: { readonly claims: readonly string[]; readonly unused?: readonly string[] },
): Record<string, string> {
  const lists = Object.entries({
    [PROTECTED_CLAIMS_ANNOTATION]: added.claims,
    [UNUSED_CLAIMS]: added.unused ?? [],
  });
  return Object.fromEntries(
    lists
      .map(([key, names]) => [key, [...new Set([...namesIn(blocker, key), ...names])].join()])
      .filter(([, names]) => names !== ''),
  ) as Record<string, string>;
}

/** True if removing the blocker could let a pod start without all of its data. */
export function isBlockerNeeded(
  blocker: Pod,
  { claims, pods }: { claims: readonly PersistentVolumeClaim[]; pods: readonly Pod[] },
): boolean {
  const unused = namesIn(blocker, UNUSED_CLAIMS);
  return claimsOfBlocker(blocker).some((name) => {
    const claim = claims.find((pvc) => nameOf(pvc) === name && !isTerminating(pvc));
    if (claim && isPartlyRestored(claim)) return true;
    if (!unused.includes(name) || (claim && (restoredFromOf(claim) || hasKeptData(claim))))
      return false;
    return pods.some(
      (pod) =>
        !pod.spec?.nodeName && claimNames(pod).includes(name) && blockerSelects(blocker, pod),
    );
  });
}
