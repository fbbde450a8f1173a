// What the pod that replaces a running one needs in order to start.
import { matchesNodeSelector } from '../../../core/api/core/node/node-affinity.ts';
import { tolerates } from '../../../core/api/core/node/taint.ts';
import type { Node, PersistentVolume, Pod } from '../../../core/api/generated/types.ts';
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
