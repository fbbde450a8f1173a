// Validates a PersistentVolume spec, also inline in a VolumeAttachment.
import type { PersistentVolumeSpec, StatusCause } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import {
  forbidden,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../../meta/field-errors.ts';
import { parseQuantity, quantitySign, quantityValue } from '../../meta/quantity.ts';
import {
  dnsLabel,
  dnsSubdomain,
  isBlank,
  oneOf,
  requiredText,
  sortedEntries,
  type Causes,
} from '../field-rules.ts';
import { validateNodeSelector } from '../node/node-selector-validation.ts';
import { validateNoBacksteps } from '../path-validation.ts';
import { validateAccessModes, VOLUME_MODES } from './claim-validation.ts';
import { validateLegacySource } from './legacy-volume-validation.ts';
import {
  IRREGULAR_FIELD_NAMES,
  validateDriverName,
  validateHostPath,
  validateNfs,
} from './volume-validation.ts';

/** Sources in validation order. If two are set, the later one is reported. */
export const VOLUME_SOURCES = [
  'hostPath',
  'gcePersistentDisk',
  'awsElasticBlockStore',
  'glusterfs',
  'flocker',
  'nfs',
  'rbd',
  'quobyte',
  'cephfs',
  'iscsi',
  'cinder',
  'fc',
  'flexVolume',
  'azureFile',
  'vsphereVolume',
  'photonPersistentDisk',
  'portworxVolume',
  'azureDisk',
  'scaleIO',
  'local',
  'storageos',
  'csi',
] as const;

const NOT_INLINE = 'may not be specified in the context of inline volumes';

export function validateVolumeSpec(
  spec: PersistentVolumeSpec,
  path: FieldPath,
  { name = '', inline = false }: { name?: string; inline?: boolean },
): Causes {
  const causes: StatusCause[] = [];
  if (inline) addAll(causes, validateInline(spec, path));
  const modesPath = path.child('accessModes');
  if ((spec.accessModes ?? []).length === 0) causes.push(required(modesPath));
  addAll(causes, validateAccessModes(spec.accessModes ?? [], modesPath));
  if (!inline) addAll(causes, validateCapacity(spec.capacity, path.child('capacity')));
  addAll(causes, validatePolicy(spec, path, inline));
  if (!inline) addAll(causes, validateNodeAffinity(spec, path.child('nodeAffinity')));
  else if (spec.nodeAffinity) causes.push(forbidden(path.child('nodeAffinity'), NOT_INLINE));
  addAll(causes, validateSources(spec, path, name));
  if (isRecycledRoot(spec)) {
    const message = "may not be 'recycle' for a hostPath mount of '/'";
    causes.push(forbidden(path.child('persistentVolumeReclaimPolicy'), message));
  }
  addAll(causes, validateClass(spec, path, inline));
  if (!inline) addAll(causes, oneOf(spec.volumeMode, path.child('volumeMode'), VOLUME_MODES));
  else if (spec.volumeMode !== undefined && spec.volumeMode !== 'Filesystem') {
    const message =
      'may not specify volumeMode other than Filesystem in the context of inline volumes';
    causes.push(forbidden(path.child('volumeMode'), message));
  }
  addAll(causes, validateAttributesClass(spec, path));
  return causes;
}

function validateInline(spec: PersistentVolumeSpec, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (spec.claimRef !== undefined) causes.push(forbidden(path.child('claimRef'), NOT_INLINE));
  const sizes = Object.keys(spec.capacity ?? {}).length;
  if (sizes > 0) causes.push(forbidden(path.child('capacity'), NOT_INLINE));
  if (spec.csi !== undefined) return causes;
  causes.push(required(path.child('csi'), 'has to be specified in the context of inline volumes'));
  return causes;
}

function validatePolicy(spec: PersistentVolumeSpec, at: FieldPath, inline: boolean): Causes {
  const policy = spec.persistentVolumeReclaimPolicy;
  const path = at.child('persistentVolumeReclaimPolicy');
  if (isBlank(policy)) return [];
  if (!inline) return oneOf(policy, path, ['Delete', 'Recycle', 'Retain']);
  if (policy !== 'Retain')
    return [forbidden(path, 'may only be Retain in the context of inline volumes')];
  return [];
}

function isRecycledRoot({ persistentVolumeReclaimPolicy, hostPath }: PersistentVolumeSpec) {
  if (persistentVolumeReclaimPolicy !== 'Recycle' || !hostPath) return false;
  return /^\/[/.]*$/.test(hostPath.path);
}

function validateClass(spec: PersistentVolumeSpec, at: FieldPath, inline: boolean): Causes {
  const path = at.child('storageClassName');
  if (isBlank(spec.storageClassName)) return [];
  if (inline) return [forbidden(path, NOT_INLINE)];
  return dnsSubdomain(spec.storageClassName, path);
}

function validateCapacity(capacity: Record<string, string> | undefined, path: FieldPath): Causes {
  const names = Object.keys(capacity ?? {});
  const causes: StatusCause[] = [];
  if (names.length === 0) causes.push(required(path));
  if (capacity?.['storage'] === undefined || names.length > 1) {
    causes.push(notSupported(path, capacity ?? null, ['storage']));
  }
  for (const [name, amount] of sortedEntries(capacity)) {
    const sign = quantitySign(parseQuantity(amount));
    const amountPath = path.key(name);
    if (sign < 0) {
      causes.push(
        invalidValue(
          amountPath,
          quantityValue(parseQuantity(amount)),
          'must be a valid resource quantity',
        ),
      );
    }
    if (sign <= 0) causes.push(invalidValue(amountPath, amount, 'must be greater than zero'));
  }
  return causes;
}

function validateNodeAffinity({ nodeAffinity }: PersistentVolumeSpec, path: FieldPath): Causes {
  if (nodeAffinity === undefined) return [];
  if (nodeAffinity.required)
    return validateNodeSelector(nodeAffinity.required, path.child('required'));
  return [required(path.child('required'), 'must specify required node constraints')];
}

function validateSources(spec: PersistentVolumeSpec, at: FieldPath, name: string): Causes {
  let found = false;
  const causes: StatusCause[] = [];
  for (const source of VOLUME_SOURCES) {
    if (spec[source] === undefined) continue;
    const odd = IRREGULAR_FIELD_NAMES[source] ?? {};
    const path = at.child(odd.own ?? source);
    // Upstream accepts a flex volume in addition to another source.
    if (found && source !== 'flexVolume') {
      const extra = at.child(odd.extra ?? source);
      causes.push(forbidden(extra, 'may not specify more than 1 volume type'));
    } else if (source === 'hostPath') addAll(causes, validateHostPath(spec.hostPath, path));
    else if (source === 'nfs') addAll(causes, validateNfs(spec.nfs, path));
    else if (source === 'local') addAll(causes, validateLocal(spec, path, at));
    else if (source === 'csi') addAll(causes, validateCsi(spec, path));
    else addAll(causes, validateLegacySource(spec, source, { name, persistent: true, path }));
    found = true;
  }
  if (!found) causes.push(required(at, 'must specify a volume type'));
  return causes;
}

function validateLocal(spec: PersistentVolumeSpec, path: FieldPath, at: FieldPath): Causes {
  const directory = spec.local?.path ?? '';
  const causes: StatusCause[] = [];
  if (directory === '') causes.push(required(path.child('path')));
  else addAll(causes, validateNoBacksteps(directory, path.child('path')));
  if (spec.nodeAffinity === undefined) {
    causes.push(required(at.child('nodeAffinity'), 'Local volume requires node affinity'));
  }
  return causes;
}

function validateCsi({ csi }: PersistentVolumeSpec, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateDriverName(csi?.driver ?? '', path.child('driver')));
  addAll(causes, requiredText(csi?.volumeHandle, path.child('volumeHandle')));
  for (const field of [
    'controllerPublishSecretRef',
    'controllerExpandSecretRef',
    'nodePublishSecretRef',
    'nodeExpandSecretRef',
  ] as const) {
    const reference = csi?.[field];
    if (reference === undefined) continue;
    const { name, namespace } = reference;
    const referencePath = path.child(field);
    if (isBlank(name)) causes.push(required(referencePath.child('name')));
    else addAll(causes, dnsSubdomain(name, referencePath.child('name')));
    if (isBlank(namespace)) causes.push(required(referencePath.child('namespace')));
    else addAll(causes, dnsLabel(namespace, referencePath.child('namespace')));
  }
  return causes;
}

function validateAttributesClass(spec: PersistentVolumeSpec, at: FieldPath): Causes {
  const path = at.child('volumeAttributesClassName');
  const name = spec.volumeAttributesClassName;
  if (name === undefined) return [];
  const causes: StatusCause[] = [];
  if (name === '') causes.push(required(path, 'an empty string is disallowed'));
  else addAll(causes, dnsSubdomain(name, path));
  if (spec.csi === undefined) {
    causes.push(
      required(at.child('csi'), 'has to be specified when using volumeAttributesClassName'),
    );
  }
  return causes;
}
