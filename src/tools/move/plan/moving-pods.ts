// The pods in transit: what the progress of a move calls them, and what their start depends on.
import { podSpecsOf } from '../../../core/api/core/pod/pod-specs.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { podNameOf } from '../../../core/api/ordinal/members.ts';
import type { MoveView, Transfer } from './view.ts';

export const hasRequiredAntiAffinity = (workload: KubernetesObject) =>
  podSpecsOf(workload).some(
    ({ affinity }) =>
      affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.length,
  );

export function podNames({ home, record }: MoveView, { ordinals }: Pick<Transfer, 'ordinals'>) {
  if (!record.group) return ordinals.map((ordinal) => podNameOf(home.set, ordinal));
  return record.group.workloads.map(({ kind, name }) => `${kind.toLowerCase()}/${name}`);
}

export const copiedNames = (view: MoveView, transfer: Transfer) =>
  view.record.group ? view.record.shared.map((claim) => `pvc/${claim}`) : podNames(view, transfer);
