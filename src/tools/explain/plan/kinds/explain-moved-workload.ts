// Explains a Deployment or a CronJob that `ordinal move` is moving or has moved away. Scaling or
// resuming it would be the wrong advice.
import { podTemplateOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { moveOfWorkload } from '../../../../core/api/ordinal/move-group.ts';
import { hasMovedGate } from '../../../../core/api/ordinal/move-record.ts';
import { buildExplanation, makeReason, type DerivedExplanation, type Reason } from '../reason.ts';

const isStopped = (workload: KubernetesObject) => hasMovedGate(podTemplateOf(workload)?.spec);

export function explainWorkloadMove(workload: KubernetesObject): Reason | undefined {
  const { subject, to, resume: args } = moveOfWorkload(workload) ?? {};
  if (subject === undefined) {
    if (!isStopped(workload)) return undefined;
    return makeReason('Moved', {
      message: 'a move has taken it to another cluster, so its pods must not start here',
      opens:
        'use the other cluster, return by repeating the command of the move with --back, or delete it and its PVCs',
    });
  }
  const state = isStopped(workload) ? ', and keeps it stopped here' : '';
  if (args === undefined) {
    return makeReason('MoveUnderWay', {
      message: `a move of ${subject} to this cluster is under way${state}`,
      opens: 'if `ordinal move` is no longer running, run it again in the source cluster',
    });
  }
  return makeReason('MoveUnderWay', {
    message: `a move of ${subject} to ${to} is under way${state}`,
    opens: 'if the command is no longer running, resume the move, or reverse it by adding --back:',
    commands: [{ program: 'ordinal', args }],
  });
}

/** Undefined unless a move has stopped the workload, which is then all that there is to say. */
export function explainStoppedByMove(workload: KubernetesObject): DerivedExplanation | undefined {
  const move = isStopped(workload) ? explainWorkloadMove(workload) : undefined;
  if (!move) return undefined;
  const works = move.reason === 'Moved';
  return buildExplanation(workload, { summary: 'stopped by a move', waits: [move], works });
}
