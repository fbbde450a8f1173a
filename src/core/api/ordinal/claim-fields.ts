// The fields of a claim template, and which of them an edit passes on to existing PVCs (OS-416,
// OS-417).
import type { PersistentVolumeClaim } from '../generated/types.ts';

export const LABEL = 'metadata.labels.';
export const ANNOTATION = 'metadata.annotations.';
export const ATTRIBUTES_CLASS = 'spec.volumeAttributesClassName';
export const STORAGE_CLASS = 'spec.storageClassName';
export const SIZE = 'spec.resources.requests.storage';

export type ClaimFields = ReadonlyMap<string, unknown>;

/** The values of a PVC or a template by their paths, such as `metadata.labels.team`. */
export function fieldsOfClaim({
  metadata,
  spec,
}: Partial<Pick<PersistentVolumeClaim, 'metadata' | 'spec'>>): ClaimFields {
  const { resources, volumeAttributesClassName, ...rest } = spec ?? {};
  const under = (prefix: string, values: object = {}) =>
    Object.entries(values).map(([key, value]): [string, unknown] => [`${prefix}${key}`, value]);
  const finalizers = metadata?.finalizers?.filter(
    (finalizer) => finalizer !== 'kubernetes.io/pvc-protection',
  );
  const fields: [string, unknown][] = [
    ...under(LABEL, metadata?.labels),
    ...under(ANNOTATION, metadata?.annotations),
    ['metadata.finalizers', finalizers?.length ? finalizers : undefined],
    ['metadata.ownerReferences', metadata?.ownerReferences],
    ...under('spec.', rest),
    ...under('spec.resources.requests.', resources?.requests),
    ...under('spec.resources.limits.', resources?.limits),
    [ATTRIBUTES_CLASS, volumeAttributesClassName || undefined],
  ];
  return new Map(fields.filter(([, value]) => value !== undefined));
}

/** The key of a label or an annotation. Undefined for any other field. */
export function metadataKeyOf(field: string): string | undefined {
  const prefix = [LABEL, ANNOTATION].find((start) => field.startsWith(start));
  return prefix && field.slice(prefix.length);
}

const PRUNES = 'can make a deployment tool prune or replace a PVC';
const EXCLUDES = 'can leave a PVC out of backups';

/**
 * The keys that can lose the data of a PVC that already has some. The first match counts. On a
 * template they would reach all members at once, so users set them on the PVCs themselves.
 */
const DANGERS: readonly (readonly [keys: RegExp, danger: string])[] = [
  [/^(ordinal\.dev|velero\.io)\/exclude-from-backup$|^backup\.velero\.io\//, EXCLUDES],
  [/^(?!lint\.)([^/]+\.)?ordinal\.dev\//, 'controls what Ordinal does with the data of a PVC'],
  [/^(pv|volume)(\.alpha|\.beta)?\.kubernetes\.io\//, 'controls how Kubernetes binds a PVC'],
  [/^([^/]+\.)?(argoproj\.io|fluxcd\.io|k14s\.io|rio\.cattle\.io)\//, PRUNES],
  [/^(configmanagement|configsync)\.gke\.io\/|^config\.k8s\.io\/owning-inventory$/, PRUNES],
  [/^meta\.helm\.sh\/|^helm\.sh\/(?!chart$)/, PRUNES],
  // Argo CD can track its objects by the instance label.
  [/^app\.kubernetes\.io\/instance$|^applyset\.kubernetes\.io\//, PRUNES],
  [/^kubectl\.kubernetes\.io\/last-applied-configuration$/, PRUNES],
];

/** Why this label or annotation is not passed on to existing PVCs, as the end of a sentence. */
export function dangerOf(key: string, value: unknown): string | undefined {
  if (key === 'k8up.io/backup') return value === 'true' ? undefined : EXCLUDES;
  return DANGERS.find(([keys]) => keys.test(key))?.[1];
}

/** True if the controller writes this value of a template to existing PVCs. */
export function isPassedOn(field: string, value: unknown): value is string {
  const key = metadataKeyOf(field);
  if (typeof value !== 'string') return false;
  return key === undefined ? field === ATTRIBUTES_CLASS : dangerOf(key, value) === undefined;
}
