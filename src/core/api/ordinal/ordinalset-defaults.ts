// Applies a StatefulSet's defaults to an OrdinalSet when it is read, because the CRD cannot default
// whole pod templates. Both kinds thus have identical templates, so a set keeps its revisions when
// it is converted to the other kind.
import { type FeatureGateContext, statefulSetDefaults } from '../apps/statefulset-defaults.ts';
import type { StatefulSet } from '../generated/types.ts';
import { DecodeError, decodeFault } from '../meta/decode-context.ts';
import { decodeObject } from '../meta/decode.ts';
import { jsonEqual } from '../meta/json-equal.ts';
import { deepFreeze, type Json } from '../meta/object.ts';
import type { AnySet } from './any-set.ts';
import { withoutNullFields } from './null-fields.ts';
import {
  ordinalSetOrdinalsFields,
  ordinalSetRollingUpdateFields,
  ordinalSetSpecFields,
  valuesOf,
} from './ordinalset-fields.ts';

const unreadable = new WeakMap<AnySet, string>();

/** Why a set could not be defaulted: a field that the CRD does not check failed to decode. */
export function decodeErrorOf(set: AnySet): string | undefined {
  return unreadable.get(set);
}

/** For a stored version of a set, the first one that had the same spec. */
const firstWithSpec = new WeakMap<AnySet, AnySet>();

/**
 * Most versions of a set differ only in their status. This lets them share one defaulted spec, and
 * with it all that is cached for that spec.
 */
export function noteNextVersion(previous: AnySet, set: AnySet): void {
  if (set.kind !== 'OrdinalSet' || !jsonEqual(previous.spec, set.spec)) return;
  const first = firstWithSpec.get(previous) ?? previous;
  if (first !== set) firstWithSpec.set(set, first);
}

/** Returns a defaulting function that caches its result for each version of a set. */
export function withDefaults(gates: FeatureGateContext): (set: AnySet) => AnySet {
  const versions = new WeakMap<AnySet, AnySet>();
  const defaulted = (set: AnySet): AnySet => {
    const first = firstWithSpec.get(set);
    const shared = first && versions.get(first);
    if (!shared || unreadable.has(shared)) return filled(withoutNullFields(set), gates);
    return { ...shared, metadata: set.metadata, status: set.status };
  };
  return (set) => {
    let known = versions.get(set);
    if (!known) {
      known = deepFreeze(defaulted(set));
      versions.set(set, known);
    }
    return known;
  };
}

function filled(set: AnySet, gates: FeatureGateContext): AnySet {
  try {
    return fill(set, gates);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    unreadable.set(set, decodeFault(error, set));
    return set;
  }
}

function fill(set: AnySet, gates: FeatureGateContext): AnySet {
  // Decoding canonicalizes quantities and other values, as for a stored StatefulSet.
  const { object } = decodeObject(set as unknown as Json, { type: 'StatefulSet' });
  const common = structuredClone(object) as unknown as StatefulSet;
  statefulSetDefaults(common, gates);
  const { spec, status } = set;
  const { updateStrategy = {}, ordinals, ...rest } = common.spec ?? ({} as typeof common.spec & {});
  const ours = spec?.updateStrategy?.rollingUpdate;
  // Always add `rollingUpdate` for this strategy. Without it, the StatefulSet rules may give a new
  // pod the old revision, and that pod would then have to be replaced.
  const rollingUpdate =
    updateStrategy.type === 'RollingUpdate' || updateStrategy.rollingUpdate
      ? {
          partition: 0,
          ...updateStrategy.rollingUpdate,
          ...valuesOf(ordinalSetRollingUpdateFields, ours),
        }
      : undefined;
  return {
    ...common,
    spec: {
      ...rest,
      updateStrategy: { ...updateStrategy, rollingUpdate },
      ordinals: { ...ordinals, ...valuesOf(ordinalSetOrdinalsFields, spec?.ordinals) },
      ...valuesOf(ordinalSetSpecFields, spec),
    },
    status,
  };
}
