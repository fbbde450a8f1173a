// Validates the volume sources of specific storage systems, in pods and in PersistentVolumes: their
// required fields and a few value ranges. The order and the field paths of errors are upstream's.
import type { PersistentVolumeSpec, Volume, StatusCause } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { invalidValue, notSupported, required, type FieldPath } from '../../meta/field-errors.ts';
import { stringOrUndefined } from '../../meta/object.ts';
import { dnsLabel, isBlank, requiredText, sortedEntries, type Causes } from '../field-rules.ts';
import { validateDescendingPath } from '../path-validation.ts';
import { validateIscsi } from './iscsi-validation.ts';
import { validateLun, type VolumeSourceFields, type SourceOwner } from './volume-source.ts';

/** Fields that must not be empty. */
const REQUIRED: Readonly<Record<string, readonly string[]>> = {
  gitRepo: ['repository'],
  gcePersistentDisk: ['pdName'],
  awsElasticBlockStore: ['volumeID'],
  glusterfs: ['endpoints', 'path'],
  rbd: ['monitors', 'image'],
  cinder: ['volumeID'],
  cephfs: ['monitors'],
  flexVolume: ['driver'],
  azureFile: ['secretName', 'shareName'],
  vsphereVolume: ['volumePath'],
  photonPersistentDisk: ['pdID'],
  portworxVolume: ['volumeID'],
  azureDisk: ['diskName', 'diskURI'],
  scaleIO: ['gateway', 'system', 'volumeName'],
};
const HOST_PORTS = 'must be a host:port pair or multiple pairs separated by commas';
const TENANT_LIMIT = 64;

type Check = (source: VolumeSourceFields, path: FieldPath, owner: SourceOwner) => Causes;

/** Checks besides REQUIRED. */
const CHECKS: Readonly<Record<string, Check>> = {
  gitRepo: (source, path) =>
    validateDescendingPath(stringOrUndefined(source['directory']) ?? '', path.child('directory')),
  gcePersistentDisk: validatePartition,
  awsElasticBlockStore: validatePartition,
  glusterfs: validateGlusterfs,
  iscsi: validateIscsi,
  fc: validateFibreChannel,
  flocker: validateFlocker,
  cinder: validateSecretRef,
  quobyte: validateQuobyte,
  flexVolume: validateFlexOptions,
  azureFile: validateAzureFile,
  azureDisk: validateAzureDisk,
  storageos: validateStorageOs,
};

/** Validates a volume's source of the type `kind`. `path` is the field path of the source. */
export function validateLegacySource(
  volume: Volume | PersistentVolumeSpec,
  kind: string,
  { path, ...owner }: SourceOwner & { path: FieldPath },
): Causes {
  const source: unknown = Reflect.get(volume, kind);
  if (typeof source !== 'object' || source === null) return [];
  const fields: VolumeSourceFields = { ...source };
  const causes: StatusCause[] = [];
  for (const field of REQUIRED[kind] ?? []) {
    const value = fields[field];
    const empty = Array.isArray(value) ? value.length === 0 : isBlank(stringOrUndefined(value));
    if (empty) causes.push(required(path.child(field)));
  }
  addAll(causes, CHECKS[kind]?.(fields, path, owner) ?? []);
  return causes;
}

function validatePartition(source: VolumeSourceFields, path: FieldPath): Causes {
  const partition = source['partition'];
  return typeof partition === 'number' && (partition < 0 || partition > 255)
    ? [invalidValue(path.child('partition'), partition, 'must be between 1 and 255, inclusive')]
    : [];
}

function validateGlusterfs(
  source: VolumeSourceFields,
  path: FieldPath,
  { persistent }: SourceOwner,
): Causes {
  const namespace = stringOrUndefined(source['endpointsNamespace']);
  if (namespace === undefined || !persistent) return [];
  const namespacePath = path.child('endpointsNamespace');
  const message = 'if the endpointnamespace is set, it must be a valid namespace name';
  if (namespace === '') return [invalidValue(namespacePath, namespace, message)];
  return dnsLabel(namespace, namespacePath);
}

/** A `secretRef` needs a name. In a PersistentVolume, it also needs a namespace. */
function validateSecretRef(
  source: VolumeSourceFields,
  path: FieldPath,
  { persistent }: SourceOwner,
): Causes {
  const reference = source['secretRef'];
  if (typeof reference !== 'object' || reference === null) return [];
  const causes: StatusCause[] = [];
  for (const field of persistent ? ['name', 'namespace'] : ['name']) {
    const value = stringOrUndefined(Reflect.get(reference, field));
    if (isBlank(value)) causes.push(required(path.child('secretRef', field)));
  }
  return causes;
}

function validateFibreChannel(source: VolumeSourceFields, path: FieldPath): Causes {
  const names = Array.isArray(source['targetWWNs']) ? source['targetWWNs'] : [];
  const ids = Array.isArray(source['wwids']) ? source['wwids'] : [];
  const namesPath = path.child('targetWWNs');
  const causes: StatusCause[] = [];
  if (names.length === 0 && ids.length === 0) {
    causes.push(required(namesPath, 'must specify either targetWWNs or wwids, but not both'));
  } else if (names.length > 0 && ids.length > 0) {
    const message = 'targetWWNs and wwids can not be specified simultaneously';
    causes.push(invalidValue(namesPath, names, message));
  }
  if (names.length === 0) return causes;
  if (source['lun'] === undefined) {
    causes.push(required(path.child('lun'), 'lun is required if targetWWNs is specified'));
  } else addAll(causes, validateLun(source['lun'], path));
  return causes;
}

function validateFlocker(source: VolumeSourceFields, path: FieldPath): Causes {
  const name = stringOrUndefined(source['datasetName']) ?? '';
  const uuid = stringOrUndefined(source['datasetUUID']) ?? '';
  const causes: StatusCause[] = [];
  if (name === '' && uuid === '') {
    causes.push(required(path, 'one of datasetName and datasetUUID is required'));
  } else if (name !== '' && uuid !== '') {
    const message = 'datasetName and datasetUUID can not be specified simultaneously';
    causes.push(invalidValue(path, 'resource', message));
  }
  if (name.includes('/')) {
    causes.push(invalidValue(path.child('datasetName'), name, "must not contain '/'"));
  }
  return causes;
}

function validateQuobyte(source: VolumeSourceFields, path: FieldPath): Causes {
  const registry = stringOrUndefined(source['registry']) ?? '';
  const causes: StatusCause[] = [];
  if (registry === '') causes.push(required(path.child('registry'), HOST_PORTS));
  else if ((stringOrUndefined(source['tenant']) ?? '').length > TENANT_LIMIT) {
    const message = `must be a UUID and may not exceed a length of ${TENANT_LIMIT} characters`;
    causes.push(required(path.child('tenant'), message));
  } else {
    for (const pair of registry.split(',')) {
      if (/^([^:[\]]*|\[[^[\]]*\]):[^:[\]]*$/.test(pair)) continue;
      causes.push(invalidValue(path.child('registry'), registry, HOST_PORTS));
    }
  }
  addAll(causes, requiredText(stringOrUndefined(source['volume']), path.child('volume')));
  return causes;
}

function validateFlexOptions(source: VolumeSourceFields, path: FieldPath): Causes {
  const options = (source['options'] ?? {}) as Record<string, string>;
  const causes: StatusCause[] = [];
  for (const [key] of sortedEntries(options)) {
    const namespace = `.${(key.split('/')[0] ?? '').toLowerCase()}`;
    if (!namespace.endsWith('.kubernetes.io') && !namespace.endsWith('.k8s.io')) continue;
    const message = 'kubernetes.io and k8s.io namespaces are reserved';
    causes.push(invalidValue(path.child('options').key(key), key, message));
  }
  return causes;
}

function validateAzureFile(
  source: VolumeSourceFields,
  path: FieldPath,
  { persistent }: SourceOwner,
): Causes {
  return persistent && source['secretNamespace'] === ''
    ? [required(path.child('secretNamespace'))]
    : [];
}

function validateAzureDisk(source: VolumeSourceFields, path: FieldPath): Causes {
  const supported = {
    cachingMode: ['None', 'ReadOnly', 'ReadWrite'],
    kind: ['Dedicated', 'Managed', 'Shared'],
  };
  const causes: StatusCause[] = [];
  for (const field of ['cachingMode', 'kind'] as const) {
    const value = stringOrUndefined(source[field]);
    if (value === undefined || supported[field].includes(value)) continue;
    causes.push(notSupported(path.child(field), value, supported[field]));
  }
  const uri = stringOrUndefined(source['diskURI']) ?? '';
  const managed = source['kind'] === 'Managed';
  if (source['kind'] === undefined) return causes;
  if (uri.startsWith(managed ? '/subscriptions/' : 'https://')) return causes;
  const group = '/subscriptions/{sub-id}/resourcegroups/{group-name}';
  const form = managed
    ? `${group}/providers/microsoft.compute/disks/{disk-id}`
    : 'https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd';
  causes.push(notSupported(path.child('diskURI'), uri, [form]));
  return causes;
}

function validateStorageOs(
  source: VolumeSourceFields,
  path: FieldPath,
  owner: SourceOwner,
): Causes {
  const name = stringOrUndefined(source['volumeName']) ?? '';
  const namespace = stringOrUndefined(source['volumeNamespace']) ?? '';
  const causes: StatusCause[] = [];
  if (name === '') causes.push(required(path.child('volumeName')));
  else addAll(causes, dnsLabel(name, path.child('volumeName')));
  if (namespace !== '') addAll(causes, dnsLabel(namespace, path.child('volumeNamespace')));
  addAll(causes, validateSecretRef(source, path, owner));
  return causes;
}
