// The pod that a dry run sends in place of the next one, and what the server's answer means.
import type { Pod, PodTemplateSpec } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import {
  compareQuantities,
  parseQuantity,
  subtractQuantities,
} from '../../../core/api/meta/quantity.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { ordinalOf } from '../../../core/api/ordinal/pod-identity.ts';
import { podEvaluator } from '../../../core/api/quota/pod-evaluator.ts';
import {
  observedSnapshot,
  type ObservedObjects,
} from '../../../statefulset/controller/plan/observed-set.ts';
import { outlookOf } from '../../../statefulset/controller/plan/outlook.ts';

/**
 * Adds the volumes of the claim templates, which containers mount but the pod template does not
 * list.
 */
export function withVolumes({ metadata, spec }: PodTemplateSpec): PodTemplateSpec {
  const { containers = [], initContainers = [], volumes = [] } = spec ?? {};
  const mounted = [...containers, ...initContainers]
    .flatMap(({ volumeMounts = [], volumeDevices = [] }) => [...volumeMounts, ...volumeDevices])
    .map(({ name }) => name);
  const claims = [...new Set(mounted)]
    .filter((name) => !volumes.some((volume) => volume.name === name))
    .map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
  return { metadata, spec: { ...spec, containers, volumes: [...volumes, ...claims] } };
}

/** The pod that the controller of `pod` creates from the template. It has the same name. */
export function podFrom(template: PodTemplateSpec, pod: Pod): Pod {
  const { name, namespace, labels, ownerReferences } = pod.metadata;
  const { metadata, spec } = withVolumes(template);
  const own = { name, namespace, ownerReferences, labels: { ...labels, ...metadata?.labels } };
  return { apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, ...own }, spec };
}

/** Undefined if the member is removed, and null if the planner cannot tell. */
export function nextPodOfMember(
  set: AnySet,
  pod: Pod,
  observed: ObservedObjects & { readonly nowMs: number },
) {
  // The member's pod may have been replaced since it was read.
  const others = observed.pods.filter((other) => nameOf(other) !== nameOf(pod));
  const snapshot = observedSnapshot(set, { ...observed, pods: [...others, pod] });
  return snapshot ? outlookOf(snapshot, ordinalOf(pod)).nextPod : null;
}

/** Only the controller has the permission to set `blockOwnerDeletion`. */
export function forDryRun({ metadata, spec }: PodTemplateSpec): PodTemplateSpec {
  const { labels, annotations, ownerReferences } = metadata ?? {};
  const owners = ownerReferences?.map((owner) => ({ ...owner, blockOwnerDeletion: undefined }));
  return { metadata: { labels, annotations, ownerReferences: owners }, spec };
}

/** Whether the refusal of a dry run would hold for the controller, once `present` is gone. */
export function holdsWithout(refusal: string, present: Pod | undefined): boolean {
  // A webhook with side effects refuses every dry run.
  if (/does not support dry run|status unknown for quota/.test(refusal)) return false;
  const lists = /exceeded quota: .*requested: (\S+), used: (\S+), limited: (\S+)/.exec(refusal);
  if (!lists || !present) return true;
  const [requested, used, limited] = lists.slice(1).map(amountsIn);
  const freed = podEvaluator.usage(present, 0);
  return [...requested!].some(([name, amount]) => {
    const staying = subtractQuantities(used!.get(name)!, parseQuantity(freed[name] ?? '0'));
    return compareQuantities(amount, subtractQuantities(limited!.get(name)!, staying)) > 0;
  });
}

const amountsIn = (list: string) =>
  new Map(
    list
      .split(',')
      .map((entry) => entry.split('='))
      .map(([name, amount = '0']) => [name!, parseQuantity(amount)]),
  );
