// Explains a Deployment or a CronJob that `ordinal move` is moving or has moved away. Scaling or
// resuming it would be the wrong advice.
import { podTemplateOf } from '../../../../core/api/core/pod/pod-specs.ts';
import { namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { MOVES_TO, MOVES_WITH } from '../../../../core/api/ordinal/move-group.ts';
import { annotationOf, hasMovedGate } from '../../../../core/api/ordinal/move-record.ts';
import { buildExplanation, makeReason, type DerivedExplanation, type Reason } from '../reason.ts';

/** Anybody who can edit the workload can write the annotation, and it ends up in a command. */
const SUBJECT = /^(release|deployment)\/[a-z0-9][a-z0-9.-]*$/;

const isStopped = (workload: KubernetesObject) => hasMovedGate(podTemplateOf(workload)?.spec);

export function explainWorkloadMove(workload: KubernetesObject): Reason | undefined {
  const [subject = '', to] = [MOVES_WITH, MOVES_TO].map((key) => annotationOf(workload, key));
  if (!SUBJECT.test(subject)) {
    if (!isStopped(workload)) return undefined;
    return makeReason('Moved', {
      message: 'a move has taken it to another cluster, so its pods must not start here',
      opens: 'use the other cluster, return with `ordinal move --back`, or delete it and its PVCs',
    });
  }
  const state = isStopped(workload) ? ', and keeps it stopped here' : '';
  if (to === undefined) {
    return makeReason('MoveUnderWay', {
      message: `a move of ${subject} to this cluster is under way${state}`,
      opens: 'if `ordinal move` is no longer running, run it again in the source cluster',
    });
  }
  const args = ['move', subject, '-n', namespaceOf(workload), '--at-once', `--to=${to}`];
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
