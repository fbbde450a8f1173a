// What an OrdinalSet means where it says nothing: the same as a StatefulSet. Its definition can't
// say that for whole pods, so readers fill it in; so a set that changes its kind keeps its
// revisions.
import { type Gates, statefulSetDefaults } from '../apps/statefulset-defaults.ts';
import type { StatefulSet } from '../generated/types.ts';
import { decodeObject } from '../meta/decode.ts';
import { deepFreeze, type Json } from '../meta/object.ts';
import { DecodeError } from '../meta/decode-context.ts';
import type { AnySet } from './any-set.ts';
import { ownOrdinals, ownRollingUpdate, ownSpec, valuesOf } from './ordinalset-fields.ts';

const unreadable = new WeakMap<AnySet, string>();

/** Why a set was left as it is: a part that the definition does not spell out has no such form. */
export function faultOfForm(set: AnySet): string | undefined {
  return unreadable.get(set);
}

/** Filled once for each version of a set. */
export function withDefaults(gates: Gates): (set: AnySet) => AnySet {
  const versions = new WeakMap<AnySet, AnySet>();
  return (set) => {
    let known = versions.get(set);
    if (!known) {
      known = deepFreeze(filled(set, gates));
      versions.set(set, known);
    }
    return known;
  };
}

function filled(set: AnySet, gates: Gates): AnySet {
  try {
    return fill(set, gates);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    unreadable.set(set, error.message);
    return set;
  }
}

function fill(set: AnySet, gates: Gates): AnySet {
  // Quantities and other values of a StatefulSet are stored in one form.
  const { object } = decodeObject(set as unknown as Json, { type: 'StatefulSet' });
  const common = structuredClone(object) as unknown as StatefulSet;
  statefulSetDefaults(common, gates);
  const { spec, status } = set;
  const { updateStrategy = {}, ordinals, ...rest } = common.spec ?? ({} as typeof common.spec & {});
  const ours = spec?.updateStrategy?.rollingUpdate;
  // Without the block a StatefulSet may give a new pod the old revision, which would be replaced.
  const rollingUpdate =
    updateStrategy.type === 'RollingUpdate' || updateStrategy.rollingUpdate
      ? { partition: 0, ...updateStrategy.rollingUpdate, ...valuesOf(ownRollingUpdate, ours) }
      : undefined;
  return {
    ...common,
    spec: {
      ...rest,
      updateStrategy: { ...updateStrategy, rollingUpdate },
      ordinals: { ...ordinals, ...valuesOf(ownOrdinals, spec?.ordinals) },
      ...valuesOf(ownSpec, spec),
    },
    status,
  };
}
