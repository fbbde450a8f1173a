// What `ordinal check` examines: the groups of pods of an application, whatever controls them. It
// is computed from manifests for a dry run, and from the objects of a cluster otherwise.
import type { Deployment, Pod, PodSpec } from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals } from '../../../core/api/ordinal/members.ts';
import { isTerminal } from '../../../core/workload/plan/pod-state.ts';

/** The label of the objects that the check itself creates. */
export const CLIENT_LABELS = { 'check.ordinal.dev/client': 'true' };

export interface CheckedMember {
  /** A name that outlives the pod: the members of a Deployment are `web#0`, `web#1` and so on. */
  readonly name: string;
  /** The `object` of its group. */
  readonly group: string;
  readonly pod: Pod;
}

export interface PodGroup {
  /** Such as `statefulset/db`. Pods that an operator creates are named after their owner. */
  readonly object: string;
  readonly kind: string;
  readonly name: string;
  readonly namespace: string;
  /** How many pods it should have. Offline members do not count. */
  readonly replicas: number;
  readonly labels: Readonly<Record<string, string>>;
  /** The volumes include the claim templates. */
  readonly podSpec: PodSpec;
  /** A store is a group whose pods mount PVCs. */
  readonly isStore: boolean;
  /** The set or Deployment. Pods that an operator creates directly have none. */
  readonly controller?: AnySet | Deployment;
  /** Empty if the group was computed from manifests. */
  readonly members: readonly CheckedMember[];
}

export interface CheckedApplication {
  readonly groups: readonly PodGroup[];
  /** The objects of the application, among them its Services, Secrets and ConfigMaps. */
  readonly objects: readonly KubernetesObject[];
}

export const kindAndNameOf = (object: Pick<KubernetesObject, 'kind' | 'metadata'>): string =>
  `${object.kind.toLowerCase()}/${nameOf(object)}`;

export const isSet = ({ kind }: { kind: string }): boolean => /^(Stateful|Ordinal)Set$/.test(kind);

export const claimsOf = (pod: Pod): string[] =>
  (pod.spec?.volumes ?? []).flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? []);

const byName = (left: Pod, right: Pod) =>
  nameOf(left).localeCompare(nameOf(right), 'en', { numeric: true });

export function checkedApplicationOf(objects: readonly KubernetesObject[]): CheckedApplication {
  const pods = objects.filter((object): object is Pod => object.kind === 'Pod').filter(isMember);
  const podsByGroup = new Map<string, Pod[]>();
  for (const pod of pods.sort(byName)) {
    const key = `${namespaceOf(pod)}/${groupOf(pod)}`;
    podsByGroup.set(key, [...(podsByGroup.get(key) ?? []), pod]);
  }
  const controlled = objects.filter(isController).map((controller) => {
    const key = `${namespaceOf(controller)}/${kindAndNameOf(controller)}`;
    const own = podsByGroup.get(key) ?? [];
    podsByGroup.delete(key);
    return controlledGroup(controller, own);
  });
  return { groups: [...controlled, ...[...podsByGroup.values()].flatMap(operatorGroup)], objects };
}

function isController(object: KubernetesObject): object is AnySet | Deployment {
  const template = (object as Deployment).spec?.template;
  return (isSet(object) || object.kind === 'Deployment') && template?.spec !== undefined;
}

/**
 * Whether the pod counts as a member. Pods of Jobs do not, because they end by design, nor do pods
 * without a controller, because nothing would recreate them. Pods of DaemonSets and terminated pods
 * are excluded too.
 */
export function isMember(pod: Pod): boolean {
  const { kind } = controllerOf(pod) ?? {};
  return kind !== undefined && kind !== 'Job' && kind !== 'DaemonSet' && !isTerminal(pod);
}

/** The `object` of the group to which a pod belongs. */
export function groupOf(pod: Pod): string {
  const { kind = '', name = '' } = controllerOf(pod) ?? {};
  const hash = pod.metadata.labels?.['pod-template-hash'];
  if (kind === 'ReplicaSet' && hash) return `deployment/${name.slice(0, -hash.length - 1)}`;
  return `${kind.toLowerCase()}/${name}`;
}

function controlledGroup(controller: AnySet | Deployment, pods: readonly Pod[]): PodGroup {
  const { metadata, spec } = controller.spec?.template ?? {};
  const templates = (isSet(controller) && (controller as AnySet).spec?.volumeClaimTemplates) || [];
  const claims = templates.map(({ metadata: { name = '' } }) => ({
    name,
    persistentVolumeClaim: { claimName: name },
  }));
  const own = (spec?.volumes ?? []).filter(
    ({ name }) => !claims.some((claim) => claim.name === name),
  );
  const podSpec = { containers: [], ...spec, volumes: [...claims, ...own] };
  const object = kindAndNameOf(controller);
  const name = nameOf(controller);
  const members = pods.map((pod, index) => {
    return { name: isSet(controller) ? nameOf(pod) : `${name}#${index}`, group: object, pod };
  });
  return {
    object,
    kind: controller.kind,
    name,
    namespace: namespaceOf(controller),
    replicas: isSet(controller)
      ? desiredOrdinals(controller as AnySet).count
      : (controller.spec?.replicas ?? 1),
    labels: metadata?.labels ?? {},
    podSpec,
    isStore: podSpec.volumes.some((volume) => volume.persistentVolumeClaim),
    controller,
    members,
  };
}

function operatorGroup(pods: readonly Pod[]): PodGroup[] {
  const [first] = pods;
  const owner = first && controllerOf(first);
  // Pods of a set or a ReplicaSet form no group here. They can outlive their set or Deployment for
  // a moment.
  if (!first?.spec || !owner || isSet(owner) || owner.kind === 'ReplicaSet') return [];
  const object = groupOf(first);
  const group = {
    object,
    kind: owner.kind,
    name: owner.name,
    namespace: namespaceOf(first),
    replicas: pods.length,
    labels: first.metadata.labels ?? {},
    podSpec: first.spec,
    isStore: pods.some((pod) => claimsOf(pod).length > 0),
    members: pods.map((pod) => ({ name: nameOf(pod), group: object, pod })),
  };
  return [group];
}
