// Names the fields of a stalled set that are stored but not in effect (OS-114).
import { DEFAULT_VERSION } from '../../../../core/api/emulated-version.ts';
import { changedFields, type FieldChange } from '../../../../core/api/meta/changed-fields.ts';
import type { AnySet, AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import { withDefaults, decodeErrorOf } from '../../../../core/api/ordinal/ordinalset-defaults.ts';
import { retentionPolicy } from '../../../../core/api/ordinal/retention-policy.ts';
import { setWithRunningSpec } from '../../../../core/api/ordinal/running-spec.ts';
import type { ClusterFacts } from '../facts.ts';

const read = withDefaults({ featureGates: new Map(), emulatedVersion: DEFAULT_VERSION });

const SCALING = ['spec.replicas', 'spec.ordinals.offline'];

export function notesOnHeldFields(set: AnySet, facts: ClusterFacts): string[] {
  const running = setWithRunningSpec(set, facts);
  if (running === set) return [];
  const held = heldFields(set, running);
  const others = held.map(({ field }) => field).filter((field) => !SCALING.includes(field));
  const notes = held.filter(({ field }) => SCALING.includes(field)).map(scalingNote);
  if (others.length > 0)
    notes.push(
      `these fields are stored but not in effect until the spec is corrected: ${others.join(', ')}`,
    );
  if (
    set.status?.accepted?.lastEdit?.holdsRemovals &&
    set.status.replicas > desiredOrdinals(running).count
  ) {
    notes.push('no member is removed until you change spec.replicas again or correct the spec');
  }
  if (retentionPolicy(running).whenScaled === 'Delete') {
    notes.push(
      'whenScaled: Delete is not in effect, because a stalled set deletes no PVC in a scale-down',
    );
  }
  return notes;
}

/** One field at a time, because a spec gets no defaults at all if any part cannot be decoded. */
export function heldFields(set: AnySet, earlier: AnySet): FieldChange[] {
  const running = read(earlier);
  const spec = { ordinals: {}, ...set.spec };
  const names = Object.keys({ ...running.spec, ...spec }) as (keyof AnySetSpec)[];
  return names.flatMap((name) => {
    const edited = read({
      ...running,
      spec: { ...running.spec, [name]: spec[name] } as AnySetSpec,
    });
    return decodeErrorOf(edited) === undefined
      ? changedFields(running, edited)
      : { field: `spec.${name}` };
  });
}

const scalingNote = ({ field, from = [], to = [] }: FieldChange) =>
  `${field} is stored as ${JSON.stringify(to)}, but ${JSON.stringify(from)} stays in effect until you change that field again or correct the spec`;
