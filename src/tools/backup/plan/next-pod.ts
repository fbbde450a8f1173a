// What the pod that replaces a running one needs in order to start.
import { matchesNodeSelector } from '../../../core/api/core/node/node-affinity.ts';
import { tolerates } from '../../../core/api/core/node/taint.ts';
import type { Node, PersistentVolume, Pod, PodSpec } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { ordinalStart } from '../../../core/api/ordinal/members.ts';
import { quotedCommand } from '../../../core/base/pure/command.ts';
import type { Member } from '../../../core/volume-copy/plan/member.ts';

export interface RestartObstacle {
  readonly reason: string;
  readonly action: string;
}

export interface RunningMember {
  /** Absent for the pod of any other workload. */
  readonly set?: AnySet | undefined;
  readonly member: Member & { readonly pod: Pod };
}

/** During a rollout, some members return with the template that they have now. */
export function nextPodSpec({ set, member: { pod, template } }: RunningMember) {
  const revision = pod.metadata.labels?.['controller-revision-hash'];
  const { type, rollingUpdate } = set?.spec?.updateStrategy ?? {};
  if (!set || revision === set.status?.updateRevision || type === 'OnDelete') return template.spec;
  const position = Number(nameOf(pod).split('-').at(-1)) - ordinalStart(set);
  const isUpdated = set.kind === 'StatefulSet' && position >= (rollingUpdate?.partition ?? 0);
  return isUpdated ? template.spec : pod.spec;
}

export interface RequiredObject {
  readonly kind: 'Secret' | 'ConfigMap';
  readonly name: string;
  readonly keys: readonly string[];
}

interface Reference {
  readonly name?: string | undefined;
  readonly secretName?: string | undefined;
  readonly key?: string | undefined;
  readonly items?: readonly { readonly key: string }[] | undefined;
  readonly optional?: boolean | undefined;
}

/** The Secrets and ConfigMaps without which the kubelet starts no container. */
export function requiredObjects(spec: PodSpec | undefined): RequiredObject[] {
  const { containers = [], initContainers = [], volumes = [] } = spec ?? {};
  const all = [...initContainers, ...containers];
  const mounted = all.flatMap(({ volumeMounts = [] }) => volumeMounts).map(({ name }) => name);
  const files = volumes
    .filter(({ name }) => mounted.includes(name))
    .flatMap((volume) => [volume, ...(volume.projected?.sources ?? [])]);
  const values = all.flatMap(({ env = [] }) => env).flatMap(({ valueFrom }) => valueFrom ?? []);
  const sources = all.flatMap(({ envFrom = [] }) => envFrom);
  const required = (kind: RequiredObject['kind'], references: (Reference | undefined)[]) =>
    references.flatMap((one) => {
      const { secretName, name = secretName, key, items = [], optional } = one ?? {};
      const keys = key === undefined ? items.map((item) => item.key) : [key];
      return name && !optional ? { kind, name, keys } : [];
    });
  return [
    ...required('Secret', [
      ...files.map(({ secret }) => secret),
      ...values.map(({ secretKeyRef }) => secretKeyRef),
      ...sources.map(({ secretRef }) => secretRef),
    ]),
    ...required('ConfigMap', [
      ...files.map(({ configMap }) => configMap),
      ...values.map(({ configMapKeyRef }) => configMapKeyRef),
      ...sources.map(({ configMapRef }) => configMapRef),
    ]),
  ];
}

const CORDON = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' } as const;

/** Why the scheduler would not put a pod like this one on the node. */
export function nodeObstacle({ spec }: Pod, node: Node): RestartObstacle | undefined {
  // The taint follows a cordon only after a moment.
  const taints = [...(node.spec?.unschedulable ? [CORDON] : []), ...(node.spec?.taints ?? [])];
  const taint = taints
    .filter(({ effect }) => effect !== 'PreferNoSchedule')
    .find((one) => !spec?.tolerations?.some((toleration) => tolerates(toleration, one)));
  if (!taint) return undefined;
  const name = nameOf(node);
  return taint.key === CORDON.key
    ? {
        reason: `node ${name}, which is cordoned`,
        action: `run ${quotedCommand('kubectl', 'uncordon', name)} first`,
      }
    : {
        reason: `node ${name}, whose taint ${taint.key} it does not tolerate`,
        action: 'wait until that taint is gone, or remove it',
      };
}

export const canReach = (node: Node, { spec }: PersistentVolume) =>
  !spec?.nodeAffinity?.required || matchesNodeSelector(spec.nodeAffinity.required, node);
