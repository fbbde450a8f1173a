// Checks each step of a move against the rules on which data depends. A step that breaks one is our
// bug, and is not taken.
import { nameOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf, podNameOf } from '../../../core/api/ordinal/members.ts';
import { otherSide, runningOnSide } from '../../../core/api/ordinal/move-record.ts';
import { assert } from '../../../core/base/pure/assert.ts';
import { isDown } from './group/workloads.ts';
import type { SideView, MoveStep, MoveView } from './view.ts';

const hasPod = ({ set, pods, group }: SideView, ordinal: number) =>
  group ? !isDown(group) : pods.some((pod) => nameOf(pod) === podNameOf(set, ordinal));

export function assertStepKeepsData(view: MoveView, step: MoveStep): void {
  if (step.type === 'shape') {
    const { whenDeleted, whenScaled } = step.shape.persistentVolumeClaimRetentionPolicy ?? {};
    assert(whenDeleted === 'Retain' && whenScaled === 'Retain', 'PVCs are retained during a move');
    const other = view[otherSide(step.side)];
    const before = runningOrdinalsOf(view[step.side].set);
    const elsewhere = runningOrdinalsOf(other.set);
    for (const ordinal of runningOrdinalsOf({ spec: step.shape } as AnySet)) {
      const isFree = !elsewhere.includes(ordinal) && !hasPod(other, ordinal);
      assert(before.includes(ordinal) || isFree, `member ${ordinal} runs in one cluster only`);
    }
  }
  if (step.type === 'change-workloads' && step.action === 'start') {
    const hasData = runningOnSide(view.record, step.side).length > 0;
    assert(hasData && !hasPod(view[otherSide(step.side)], 0), 'a group runs in one cluster only');
  }
  if (step.type !== 'copy' && step.type !== 'open-copy' && step.type !== 'give') return;
  assert(step.transfer, 'the step names its members');
  const { from, ordinals } = step.transfer;
  const isFinal = step.type === 'give' || (step.type === 'copy' && step.isLast);
  for (const ordinal of ordinals) {
    assert(!hasPod(view[otherSide(from)], ordinal), `member ${ordinal} has no pod at the target`);
    assert(!isFinal || !hasPod(view[from], ordinal), `member ${ordinal} has stopped at the source`);
  }
}
