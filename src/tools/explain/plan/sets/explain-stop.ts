// Explains a set from its stop until its earlier members are back (OS-208 … OS-211).
import { isObserved } from '../../../../core/api/meta/object.ts';
import { recordedSpec } from '../../../../core/api/ordinal/accepted-spec.ts';
import { isStopped, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { quoted } from '../../../../core/base/pure/command.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { patchCommand } from '../command.ts';
import { makeReason, truncatedListText, type Reason } from '../reason.ts';
import { editedObjectOf } from './edited-object.ts';
import { heldFields } from './held-fields.ts';

/** The summary of a stopped set. Undefined for any other. */
export function stoppedSummary(set: AnySet, pods: readonly unknown[]): string | undefined {
  if (!isStopped(set)) return undefined;
  return pods.length === 0 ? 'stopped' : 'stopping';
}

export function explainStop({ set }: Snapshot): Reason[] {
  if (!isStopped(set)) {
    const message = `the members that ran before the stop (${set.status?.stop?.members}) are starting, and changes wait for them`;
    return [makeReason('Starting', { message, opens: 'wait for those members', byItself: true })];
  }
  if (!isObserved(set) || set.status?.stop) return [];
  return [
    makeReason('StopIgnored', {
      message: 'the controller ignores spec.stopped, because it is older than that field',
      opens: 'upgrade the controller',
    }),
  ];
}

export function notesOnStop(snapshot: Snapshot): string[] {
  const { set } = snapshot;
  if (!isStopped(set)) return [];
  const start = patchCommand(editedObjectOf(set), { spec: { stopped: false } });
  const waiting = waitingFields(snapshot);
  return [
    `the set is stopped (spec.stopped), and its members keep their PVCs; to start it, apply its manifest with stopped: false, or run ${quoted(start)}`,
    ...(waiting.length > 0
      ? [`these changes wait until the set has started: ${truncatedListText(waiting)}`]
      : []),
  ];
}

function waitingFields({ set, revisions }: Snapshot): string[] {
  const record = set.status?.accepted;
  const revision = revisions.known?.find(({ metadata }) => metadata.name === record?.revision);
  if (!record || !revision) return [];
  const spec = { ...recordedSpec(record, revision), stopped: true };
  return heldFields(set, { ...set, spec })
    .map(({ field }) => field)
    .filter((field) => !field.endsWith('.whenDeleted'));
}
