// Tells the scaling of a stalled set from a change that is a part of a bad edit (OS-114). The
// stored spec shows only the sum of all edits, so each edit is compared with a record of the
// previous one.
import { canonicalJson } from '../../../../core/api/meta/canonical-json.ts';
import { fnv32 } from '../../../../core/api/meta/fnv.ts';
import type { AcceptedSpecRecord } from '../../../../core/api/ordinal/accepted-spec.ts';
import type { AnySet, AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';

interface LaterScaling {
  /** The fields that replace those of the accepted spec. */
  readonly fields: Pick<AnySetSpec, 'replicas' | 'ordinals'>;
  /** What the record keeps of this edit. */
  readonly seen: Pick<AcceptedSpecRecord, 'refusedReplicas' | 'lastEdit'>;
}

/** `faults` are the validation errors of `edited`. */
export function laterScaling(
  edited: AnySet,
  { spec: accepted, record }: { spec: AnySetSpec; record: AcceptedSpecRecord },
  faults: readonly string[],
): LaterScaling {
  const { replicas = 1, ordinals } = edited.spec ?? {};
  const { generation = 0 } = edited.metadata;
  const edit = {
    generation,
    hash: hashOf(edited, faults),
    offline: ordinals?.offline?.join() ?? '',
  };
  // An earlier build observes edits without recording them, and ignores each scale-down.
  const isRecorded =
    (record.lastEdit?.generation ?? -1) >= (edited.status?.observedGeneration ?? 0);
  const last = isRecorded ? record.lastEdit : undefined;
  const isInherited = !last && record.refusedReplicas !== undefined;

  const isLater = last?.hash === edit.hash;
  // After edits that this controller has not seen one by one, it is unknown which of them scaled
  // the set. Members may then be added, because that takes nothing away.
  const lastSeen = (last ?? record).generation;
  const mayAdd = isInherited || (lastSeen > 0 && generation > lastSeen + 1);
  const obeysReplicas =
    replicas !== record.refusedReplicas &&
    (isLater || (mayAdd && replicas > (accepted.replicas ?? 1)));
  const obeysOffline =
    edit.offline !== last?.offline && (isLater || (mayAdd && edit.offline === ''));

  // A rebuilt spec may have ordinals of the bad edit, and an upgrade must not resume a scale-down.
  const wasHeld = last ? last.holdsRemovals : isInherited || record.generation === 0;
  const holdsRemovals = wasHeld && !(isLater && (obeysReplicas || obeysOffline));
  return {
    fields: {
      ...(obeysReplicas && { replicas }),
      ...(obeysOffline && { ordinals: { ...accepted.ordinals, offline: ordinals?.offline } }),
    },
    seen: {
      refusedReplicas: replicas,
      lastEdit: { ...edit, ...(holdsRemovals && { holdsRemovals }) },
    },
  };
}

/**
 * An edit that changes a template or the errors, and leaves the set stalled, is another bad edit.
 */
function hashOf({ spec }: AnySet, faults: readonly string[]): string {
  const { template, overrides = [], volumeClaimTemplates = [] } = spec ?? {};
  return fnv32(canonicalJson([template, overrides, volumeClaimTemplates, faults])).toString(16);
}
