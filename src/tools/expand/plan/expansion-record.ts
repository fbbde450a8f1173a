// The ConfigMap that holds a StatefulSet while it is deleted and created again. It has no owner and
// none of the set's labels, so that neither the garbage collector nor a deployer removes it.
import type { ConfigMap, PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { canonicalJson } from '../../../core/api/meta/canonical-json.ts';
import { nameOf, namespacedName, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import { parseJson } from '../../../core/api/meta/parse-json.ts';
import { parseQuantity } from '../../../core/api/meta/quantity.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { FIRST_UID_ANNOTATION } from '../../../core/api/ordinal/first-uid.ts';
import { resizedFields } from './expansion.ts';

/** The label of the ConfigMap. Its value is `true`. */
export const EXPANSION_LABEL = 'ordinal.dev/expansion';
const PREFIX = 'ordinal-expand-';
const KEY = 'expansion.json';
const FORMAT = 1;

export interface ExpansionRecord {
  /** The set before the deletion, with its field managers. */
  readonly set: AnySet;
  readonly volume: string;
  readonly size: string;
  /** The PVCs that the set owns. */
  readonly claims: readonly { readonly name: string; readonly uid: string }[];
}

export const recordNameOf = (set: string) => PREFIX + set;

export function recordConfigMap({ set, ...rest }: ExpansionRecord): ConfigMap {
  const { status: _status, ...definition } = set;
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      namespace: namespaceOf(set),
      name: recordNameOf(nameOf(set)),
      labels: { [EXPANSION_LABEL]: 'true' },
    },
    data: { [KEY]: canonicalJson({ format: FORMAT, ...rest, set: definition }) },
  };
}

/** Undefined if it is damaged, has a later format, or describes a set of another name or place. */
export function recordIn(stored: ConfigMap): ExpansionRecord | undefined {
  try {
    const text = stored.data?.[KEY] ?? '';
    const record = parseJson(text) as unknown as ExpansionRecord & { format: number };
    const { format, set, volume, size, claims } = record;
    parseQuantity(size);
    const isValid =
      format === FORMAT &&
      set.kind === 'StatefulSet' &&
      namespaceOf(set) === namespaceOf(stored) &&
      recordNameOf(nameOf(set)) === nameOf(stored) &&
      set.spec!.volumeClaimTemplates!.some((template) => nameOf(template) === volume) &&
      claims.every(({ name, uid }) => typeof name === 'string' && typeof uid === 'string');
    return isValid ? { set, volume, size, claims } : undefined;
  } catch {
    return undefined;
  }
}

export const recordedClaims = (claims: readonly PersistentVolumeClaim[]) =>
  claims.map((claim) => ({ name: nameOf(claim), uid: uidOf(claim) }));

/** The set to create. Its spec keeps every field, also those that we do not know. */
export function recreatedSet({ set, volume, size }: Omit<ExpansionRecord, 'claims'>): AnySet {
  const { apiVersion, kind, metadata, spec } = set;
  const { labels, ownerReferences } = metadata;
  const { [FIRST_UID_ANNOTATION]: _mark, ...annotations } = metadata.annotations ?? {};
  return {
    apiVersion,
    kind,
    metadata: {
      ...namespacedName(set),
      ...(labels && { labels }),
      ...(Object.keys(annotations).length > 0 && { annotations }),
      ...(ownerReferences && { ownerReferences }),
    },
    spec: { ...spec!, ...resizedFields(set, volume, size) },
  };
}
