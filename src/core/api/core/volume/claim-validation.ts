// Validation of persistent volume claims and claim templates (SS-718, API-925).
import type {
  PersistentVolumeClaim,
  PersistentVolumeClaimSpec,
  PersistentVolumeClaimTemplate,
  TypedObjectReference,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import {
  fieldPath,
  forbidden,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../../meta/field-errors.ts';
import { decodedEqual, semanticEqual } from '../../meta/json-equal.ts';
import { validateLabelSelector } from '../../meta/labels.ts';
import {
  compareQuantities,
  parseQuantity,
  quantitySign,
  quantityValue,
} from '../../meta/quantity.ts';
import {
  dnsLabel,
  dnsSubdomain,
  immutable,
  isBlank,
  oneOf,
  qualifiedName,
  requiredText,
  sortedEntries,
  type Causes,
} from '../field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
  validateTemplateMetadata,
} from '../object-meta-validation.ts';
import { specDiff } from '../spec-diff.ts';

const SPEC = fieldPath('spec');
const STATUS = fieldPath('status');
const ACCESS_MODES = [
  'ReadOnlyMany',
  'ReadWriteMany',
  'ReadWriteOnce',
  'ReadWriteOncePod',
] as const;
/** The modes of volumes, sorted. */
export const VOLUME_MODES = ['Block', 'Filesystem'] as const;
const CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class';
const RESIZE_STATUSES = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
  'NodeResizePending',
];

export function validateClaim(
  { metadata, spec = {} }: PersistentVolumeClaim,
  old?: PersistentVolumeClaim,
): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadata(metadata, { namespaced: true, nameRule: subdomainName }));
  // The API group of an already stored data source is not validated again.
  const { dataSource, dataSourceRef } = old?.spec ?? {};
  const anyGroup = (dataSource?.apiGroup ?? dataSourceRef?.apiGroup) !== undefined;
  addAll(causes, validateClaimSpec(spec, SPEC, anyGroup));
  return causes;
}

/** The template of an ephemeral volume: only labels and annotations as metadata. */
export function validateClaimTemplate(
  template: PersistentVolumeClaimTemplate,
  path: FieldPath,
): Causes {
  return [
    ...validateTemplateMetadata(template.metadata, path.child('metadata')),
    ...validateClaimSpec(template.spec ?? {}, path.child('spec')),
  ];
}

/** The rules of the spec of a claim or claim template at `path`. */
export function validateClaimSpec(
  spec: PersistentVolumeClaimSpec,
  path: FieldPath,
  anyGroup = false,
): Causes {
  const modes = spec.accessModes ?? [];
  const modesPath = path.child('accessModes');
  const causes: StatusCause[] = [];
  if (modes.length === 0) causes.push(required(modesPath, 'at least 1 access mode is required'));
  addAll(causes, validateLabelSelector(spec.selector, path.child('selector')));
  addAll(causes, validateAccessModes(modes, modesPath));
  addAll(causes, validateStorage(spec.resources?.requests?.['storage'], path.child('resources')));
  if (!isBlank(spec.storageClassName)) {
    addAll(causes, dnsSubdomain(spec.storageClassName, path.child('storageClassName')));
  }
  addAll(causes, oneOf(spec.volumeMode, path.child('volumeMode'), VOLUME_MODES));
  addAll(causes, validateDataSources(spec, path, anyGroup));
  if (!isBlank(spec.volumeAttributesClassName)) {
    addAll(
      causes,
      dnsSubdomain(spec.volumeAttributesClassName, path.child('volumeAttributesClassName')),
    );
  }
  return causes;
}

/** Modes must be known, and ReadWriteOncePod cannot be combined with another. */
export function validateAccessModes(modes: readonly string[], path: FieldPath): Causes {
  const known: readonly string[] = ACCESS_MODES;
  const causes: StatusCause[] = [];
  for (const mode of modes) if (!known.includes(mode)) causes.push(notSupported(path, mode, known));
  const others = modes.some((mode) => mode !== 'ReadWriteOncePod' && known.includes(mode));
  if (others && modes.includes('ReadWriteOncePod')) {
    causes.push(forbidden(path, 'may not use ReadWriteOncePod with other access modes'));
  }
  return causes;
}

function validateStorage(amount: string | undefined, path: FieldPath): Causes {
  const storagePath = path.key('storage');
  if (amount === undefined) return [required(storagePath)];
  if (quantitySign(parseQuantity(amount)) <= 0)
    return [invalidValue(storagePath, amount, 'must be greater than zero')];
  return [];
}

function validateDataSources(
  spec: PersistentVolumeClaimSpec,
  path: FieldPath,
  anyGroup: boolean,
): Causes {
  const { dataSource, dataSourceRef } = spec;
  const causes: StatusCause[] = [];
  if (dataSource) {
    addAll(causes, validateDataSource(dataSource, path.child('dataSource'), anyGroup));
  }
  if (dataSourceRef) {
    const referencePath = path.child('dataSourceRef');
    addAll(causes, validateDataSource(dataSourceRef, referencePath, anyGroup));
    if (!isBlank(dataSourceRef.namespace)) {
      addAll(causes, dnsLabel(dataSourceRef.namespace, referencePath.child('namespace')));
    }
  }
  if (!dataSource || !dataSourceRef) return causes;
  // These errors show `{}` as the invalid value, because upstream prints its path object, which is
  // empty as JSON.
  if (!isBlank(dataSourceRef.namespace)) {
    causes.push(
      invalidValue(path, {}, 'may not be specified when dataSourceRef.namespace is specified'),
    );
  } else if (!sameReference(dataSource, dataSourceRef)) {
    causes.push(invalidValue(path, {}, 'must match dataSourceRef'));
  }
  return causes;
}

type Reference = Pick<TypedObjectReference, 'apiGroup' | 'kind' | 'name'>;

function sameReference(left: Reference, right: Reference): boolean {
  const { apiGroup, kind, name } = left;
  return semanticEqual(apiGroup, right.apiGroup) && kind === right.kind && name === right.name;
}

function validateDataSource(
  source: Partial<Reference>,
  path: FieldPath,
  anyGroup: boolean,
): Causes {
  const { apiGroup, kind = '' } = source;
  const causes: StatusCause[] = [];
  addAll(causes, requiredText(source.name, path.child('name')));
  addAll(causes, requiredText(kind, path.child('kind')));
  if (isBlank(apiGroup ?? '')) {
    if (kind === 'PersistentVolumeClaim') return causes;
    const message = "must be 'PersistentVolumeClaim' when referencing the default apiGroup";
    causes.push(invalidValue(path, kind, message));
  } else if (!anyGroup) addAll(causes, dnsSubdomain(apiGroup ?? '', path.child('apiGroup')));
  return causes;
}

/**
 * Validates a PVC update (API-925). Only a bound PVC may be expanded, and volumeName and the
 * storage class may each be set only once.
 */
export function validateClaimUpdate(
  claim: PersistentVolumeClaim,
  old: PersistentVolumeClaim,
): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadataUpdate(claim.metadata, old.metadata));
  addAll(causes, validateClaim(claim, old));
  addAll(causes, validateClassAnnotation(claim, old));
  const before = comparableOld(claim, old);
  const after = comparableNew(claim, old);
  if (!decodedEqual(after, before)) {
    causes.push(
      forbidden(
        SPEC,
        'spec is immutable after creation except resources.requests and ' +
          `volumeAttributesClassName for bound claims${specDiff(before, after)}`,
      ),
    );
  }
  addAll(causes, validateShrinking(claim, old));
  addAll(causes, immutable(claim.spec?.volumeMode, old.spec?.volumeMode, fieldPath('volumeMode')));
  addAll(causes, validateAttributesClass(claim, old));
  return causes;
}

/** The old spec, with the new volumeName if it had none. */
function comparableOld(
  claim: PersistentVolumeClaim,
  old: PersistentVolumeClaim,
): PersistentVolumeClaimSpec {
  const spec = old.spec ?? {};
  return isBlank(spec.volumeName) ? { ...spec, volumeName: claim.spec?.volumeName } : spec;
}

/** The new spec, with its mutable fields reset to their old values. */
function comparableNew(
  claim: PersistentVolumeClaim,
  old: PersistentVolumeClaim,
): PersistentVolumeClaimSpec {
  const spec: PersistentVolumeClaimSpec = { ...claim.spec };
  if (mayNameClass(claim, old)) spec.storageClassName = old.spec?.storageClassName;
  if (claim.status?.phase !== 'Bound') return spec;
  spec.volumeAttributesClassName = old.spec?.volumeAttributesClassName;
  const storage = old.spec?.resources?.requests?.['storage'];
  if (spec.resources?.requests !== undefined && storage !== undefined) {
    const requests = { ...spec.resources.requests, storage };
    spec.resources = { ...spec.resources, requests };
  }
  return spec;
}

/** An unset storageClassName may be set later. It must match the legacy annotation, if any. */
function mayNameClass(claim: PersistentVolumeClaim, old: PersistentVolumeClaim): boolean {
  const name = claim.spec?.storageClassName;
  if (name === undefined || old.spec?.storageClassName !== undefined) return false;
  const annotation = old.metadata.annotations?.[CLASS_ANNOTATION];
  return annotation === undefined || annotation === name;
}

function validateClassAnnotation(claim: PersistentVolumeClaim, old: PersistentVolumeClaim) {
  const before = old.metadata.annotations?.[CLASS_ANNOTATION] ?? '';
  const after = claim.metadata.annotations?.[CLASS_ANNOTATION] ?? '';
  const moved = after === '' && before !== '' && claim.spec?.storageClassName === before;
  if (moved && old.spec?.storageClassName === undefined) return [];
  return immutable(after, before, fieldPath('metadata', 'annotations', CLASS_ANNOTATION));
}

/**
 * A PVC's requested size may be lowered during an expansion, but must stay above the current
 * capacity, because the expansion may be partly done. An expansion that the driver refused has not
 * begun, so it may be reverted completely.
 */
function validateShrinking(claim: PersistentVolumeClaim, old: PersistentVolumeClaim): Causes {
  const size = parseQuantity(claim.spec?.resources?.requests?.['storage'] ?? '0');
  const before = parseQuantity(old.spec?.resources?.requests?.['storage'] ?? '0');
  const capacity = parseQuantity(old.status?.capacity?.['storage'] ?? '0');
  const isRefused =
    old.status?.allocatedResourceStatuses?.['storage'] === 'ControllerResizeInfeasible';
  const room = compareQuantities(size, capacity);
  if (compareQuantities(size, before) >= 0 || room > 0 || (isRefused && room === 0)) return [];
  const path = SPEC.child('resources', 'requests', 'storage');
  return [forbidden(path, 'field can not be less than status.capacity')];
}

function validateAttributesClass(claim: PersistentVolumeClaim, old: PersistentVolumeClaim) {
  const name = claim.spec?.volumeAttributesClassName;
  if (name === old.spec?.volumeAttributesClassName || !isBlank(name)) return [];
  if (old.status?.currentVolumeAttributesClassName === undefined) return [];
  const what = name === undefined ? 'nil' : 'empty string';
  return [
    forbidden(
      SPEC.child('volumeAttributesClassName'),
      `update to ${what} is forbidden when status.currentVolumeAttributesClassName is not nil`,
    ),
  ];
}

/** Validates the capacity and the resize status. */
export function validateClaimStatus(
  claim: PersistentVolumeClaim,
  old: PersistentVolumeClaim,
): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadataUpdate(claim.metadata, old.metadata));
  if (isBlank(claim.metadata.resourceVersion)) causes.push(required(fieldPath('resourceVersion')));
  if ((claim.spec?.accessModes ?? []).length === 0)
    causes.push(required(fieldPath('Spec', 'accessModes')));
  addAll(causes, validateAmounts(claim.status?.capacity, STATUS.child('capacity')));
  const statusesPath = STATUS.child('allocatedResourceStatuses');
  for (const [name, status] of sortedEntries(claim.status?.allocatedResourceStatuses)) {
    addAll(causes, validateClaimResource(name, statusesPath));
    if (!RESIZE_STATUSES.includes(status))
      causes.push(notSupported(statusesPath, name, RESIZE_STATUSES));
  }
  const allocatedPath = STATUS.child('allocatedResources');
  for (const name of Object.keys(claim.status?.allocatedResources ?? {})) {
    addAll(causes, validateClaimResource(name, allocatedPath));
  }
  addAll(causes, validateAmounts(claim.status?.allocatedResources, allocatedPath));
  return causes;
}

function validateClaimResource(name: string, path: FieldPath): Causes {
  const causes = qualifiedName(name, path);
  const found: StatusCause[] = [];
  addAll(found, causes);
  const native = !name.includes('/') || name.includes('kubernetes.io/');
  if (causes.length === 0 && native && name !== 'storage') {
    found.push(notSupported(path, name, ['storage']));
  }
  return found;
}

/** Rejects negative quantities in a resource list. */
function validateAmounts(list: Record<string, string> | undefined, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const [name, amount] of sortedEntries(list)) {
    if (quantitySign(parseQuantity(amount)) >= 0) continue;
    causes.push(
      invalidValue(
        path.key(name),
        quantityValue(parseQuantity(amount)),
        'must be a valid resource quantity',
      ),
    );
  }
  return causes;
}
