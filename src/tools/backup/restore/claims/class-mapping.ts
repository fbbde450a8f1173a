// `--storage-class NAME` and `--storage-class OLD=NEW`. Pure.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { isClaim, isVolume } from '../../../../core/api/meta/group-kind.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { withCopyMetadata } from '../../objects/renamed-objects.ts';

/** The new class by the old one. The key `undefined` stands for all other classes. */
export type ClassMapping = ReadonlyMap<string | undefined, string>;

/** Throws OrdinalError `ORD_RESTORE`. */
export function parseClassMapping(words: string | readonly string[] = []): ClassMapping {
  const mapping = new Map<string | undefined, string>();
  for (const word of [words].flat()) {
    const [, old, name] = /^(?:([a-z0-9.-]+)=)?([a-z0-9][a-z0-9.-]*)$/.exec(word) ?? [];
    if (name === undefined || (mapping.get(old) ?? name) !== name) {
      const message = `--storage-class ${word} ${name ? 'contradicts an earlier one' : 'is not valid'}`;
      const action = 'specify OLD=NEW once for each class, and at most one NAME for all others';
      throw new OrdinalError('ORD_RESTORE', message, { action });
    }
    mapping.set(old, name);
  }
  return mapping;
}

/** Returns the same object if the mapping does not concern it. */
export function withMappedClasses(
  object: KubernetesObject,
  mapping: ClassMapping,
): KubernetesObject {
  if (mapping.size === 0 || isVolume(object) || !('spec' in object)) return object;
  let isChanged = false;
  const newClassOf = (old: string | undefined) => {
    const name = mapping.get(old) ?? mapping.get(undefined);
    isChanged ||= name !== undefined;
    return name;
  };
  const mapClaim = <T extends Pick<PersistentVolumeClaim, 'spec'>>(claim: T): T => {
    const { selector: _selector, ...spec } = claim.spec ?? {};
    const storageClassName = newClassOf(spec.storageClassName);
    return storageClassName ? { ...claim, spec: { ...spec, storageClassName } } : claim;
  };
  // Ephemeral volumes and the objects of operators have their classes at any depth. `storageClass`
  // may also be that of a bucket, so it changes only if the mapping names it.
  const mapField = (key: string, value: unknown) => {
    if (typeof value !== 'string') return value;
    const isClass = key === 'storageClassName' || (key === 'storageClass' && mapping.has(value));
    return (isClass && newClassOf(value)) || value;
  };
  const spec = JSON.parse(JSON.stringify(object.spec ?? {}), mapField) as object;
  const volumeClaimTemplates = isSet(object) && object.spec?.volumeClaimTemplates?.map(mapClaim);
  const mapped = isClaim(object)
    ? mapClaim(withCopyMetadata(object, {}) as PersistentVolumeClaim)
    : { ...object, spec: { ...spec, ...(volumeClaimTemplates && { volumeClaimTemplates }) } };
  return isChanged ? mapped : object;
}
