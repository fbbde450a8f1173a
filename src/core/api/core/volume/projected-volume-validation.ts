// Validates projected volumes, which combine several sources in one directory. No file path may
// occur twice.
import type {
  ClusterTrustBundleProjection,
  ConfigMapProjection,
  DownwardAPIVolumeFile,
  PodCertificateProjection,
  ProjectedVolumeSource,
  SecretProjection,
  ServiceAccountTokenProjection,
  VolumeProjection,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import {
  forbidden,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../../meta/field-errors.ts';
import { validateLabelSelector } from '../../meta/labels.ts';
import { isBlank, requiredText, type Causes } from '../field-rules.ts';
import { validateNonReservedPath } from '../path-validation.ts';
import { validateFieldRef, validateResourceFieldRef } from '../pod/downward-api-validation.ts';
import { validateKeyToPath, validateFileMode, validateFileUser } from './volume-item-validation.ts';

const DOWNWARD_FIELDS: readonly string[] = [
  'metadata.annotations',
  'metadata.labels',
  'metadata.name',
  'metadata.namespace',
  'metadata.uid',
];
const MIN_TOKEN_SECONDS = 600;
const MIN_CERTIFICATE_SECONDS = 3600;
const MAX_CERTIFICATE_SECONDS = 91 * 86400;
// prettier-ignore
const KEY_TYPES = ['RSA3072', 'RSA4096', 'ECDSAP256', 'ECDSAP384', 'ECDSAP521', 'ED25519'];
const SOURCES = [
  'secret',
  'configMap',
  'downwardAPI',
  'serviceAccountToken',
  'clusterTrustBundle',
  'podCertificate',
] as const;

/** A file of the downward API; `path` is where upstream reports its errors. */
export function validateDownwardFile(file: DownwardAPIVolumeFile, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, requiredText(file.path, path.child('path')));
  addAll(causes, validateNonReservedPath(file.path ?? '', path.child('path')));
  if (file.fieldRef) {
    addAll(causes, validateFieldRef(file.fieldRef, path.child('fieldRef'), DOWNWARD_FIELDS));
    if (file.resourceFieldRef) {
      const message = 'fieldRef and resourceFieldRef can not be specified simultaneously';
      causes.push(invalidValue(path, 'resource', message));
    }
  } else if (file.resourceFieldRef) {
    addAll(
      causes,
      validateResourceFieldRef(file.resourceFieldRef, path.child('resourceFieldRef'), true),
    );
  } else causes.push(required(path, 'one of fieldRef and resourceFieldRef is required'));
  addAll(causes, validateFileMode(file.mode, path.child('mode')));
  addAll(causes, validateFileUser(file.user, path.child('user')));
  return causes;
}

/** The field path of the volume, and the files seen so far. */
interface Target {
  readonly volumePath: FieldPath;
  readonly files: Set<string>;
}

export function validateProjectedVolume(volume: ProjectedVolumeSource, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateFileMode(volume.defaultMode, path.child('defaultMode')));
  addAll(causes, validateFileUser(volume.defaultUser, path.child('defaultUser')));
  const target: Target = { volumePath: path, files: new Set() };
  volume.sources?.forEach((source, i) => {
    const sourcePath = path.child('sources').index(i);
    addAll(causes, validateSource(source, sourcePath, target));
    if (hasSeveralKinds(source)) {
      causes.push(forbidden(sourcePath, 'may not specify more than 1 volume type per source'));
    }
  });
  return causes;
}

function hasSeveralKinds(source: VolumeProjection): boolean {
  if (Object.keys(source).length < 2) return false;
  return SOURCES.filter((kind) => source[kind] !== undefined).length > 1;
}

function validateSource(source: VolumeProjection, path: FieldPath, target: Target): Causes {
  const causes: StatusCause[] = [];
  const { secret, configMap, downwardAPI } = source;
  if (secret) addAll(causes, validateKeyed(secret, path.child('secret'), target));
  if (configMap) addAll(causes, validateKeyed(configMap, path.child('configMap'), target));
  downwardAPI?.items?.forEach((file) => {
    addAll(causes, validateDownwardFile(file, path.child('downwardAPI')));
    addAll(causes, uniqueFile(file.path, target));
  });
  const { serviceAccountToken, clusterTrustBundle, podCertificate } = source;
  if (serviceAccountToken) {
    addAll(causes, validateToken(serviceAccountToken, path.child('serviceAccountToken'), target));
  }
  if (clusterTrustBundle) {
    addAll(
      causes,
      validateTrustBundle(clusterTrustBundle, path.child('clusterTrustBundle'), target),
    );
  }
  if (podCertificate) {
    addAll(causes, validateCertificate(podCertificate, path.child('podCertificate'), target));
  }
  for (const kind of ['serviceAccountToken', 'clusterTrustBundle', 'podCertificate'] as const)
    if (source[kind]) addAll(causes, validateFileUser(source[kind].user, path.child(kind, 'user')));
  return causes;
}

function validateKeyed(
  { name, items }: ConfigMapProjection | SecretProjection,
  path: FieldPath,
  target: Target,
): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, requiredText(name, path.child('name')));
  items?.forEach((item, i) => {
    addAll(causes, validateKeyToPath(item, path.child('items').index(i)));
    addAll(causes, uniqueFile(item.path, target, name));
  });
  return causes;
}

function uniqueFile(file: string | undefined, target: Target, shown = file): Causes {
  if (isBlank(file)) return [];
  const causes: StatusCause[] = [];
  if (target.files.has(file)) {
    causes.push(invalidValue(target.volumePath, shown ?? '', 'conflicting duplicate paths'));
  }
  target.files.add(file);
  return causes;
}

function validateToken(
  token: ServiceAccountTokenProjection,
  path: FieldPath,
  { volumePath }: Target,
): Causes {
  const seconds = token.expirationSeconds ?? 0;
  const secondsPath = path.child('expirationSeconds');
  const causes: StatusCause[] = [];
  if (seconds < MIN_TOKEN_SECONDS) {
    causes.push(
      invalidValue(secondsPath, seconds, 'may not specify a duration less than 10 minutes'),
    );
  }
  if (seconds > 2 ** 32) {
    const message = 'may not specify a duration larger than 2^32 seconds';
    causes.push(invalidValue(secondsPath, seconds, message));
  }
  // Upstream reports errors in the token's `path` at the volume, not at the projected source.
  const filePath = volumePath.child('path');
  if (isBlank(token.path)) causes.push(required(filePath));
  else addAll(causes, validateNonReservedPath(token.path, filePath));
  return causes;
}

function validateTrustBundle(
  bundle: ClusterTrustBundleProjection,
  path: FieldPath,
  target: Target,
): Causes {
  const { name, signerName, labelSelector } = bundle;
  const causes: StatusCause[] = [];
  if (name !== undefined && signerName !== undefined) {
    causes.push(invalidValue(path, bundle, 'only one of name and signerName may be used'));
  } else if (name !== undefined) {
    if (name === '') causes.push(required(path.child('name'), 'must be a valid object name'));
    if (labelSelector !== undefined) {
      const message = 'labelSelector must be unset if name is specified';
      causes.push(invalidValue(path.child('labelSelector'), labelSelector, message));
    }
  } else if (signerName !== undefined) {
    if (signerName === '')
      causes.push(required(path.child('signerName'), 'must be a valid signer name'));
    addAll(causes, validateSignerName(signerName, path.child('signerName')));
    addAll(causes, validateLabelSelector(labelSelector, path.child('labelSelector')));
  } else causes.push(required(path, 'either name or signerName must be specified'));
  addAll(causes, requiredText(bundle.path, path.child('path')));
  addAll(causes, validateNonReservedPath(bundle.path ?? '', path.child('path')));
  addAll(causes, uniqueFile(bundle.path, target));
  return causes;
}

function validateSignerName(name: string, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (name === '') causes.push(required(path));
  else if (name.split('/').length !== 2) {
    const form = "of the form 'example.com/signer-name'";
    causes.push(invalidValue(path, name, `must be a fully qualified domain and path ${form}`));
  }
  return causes;
}

function validateCertificate(
  certificate: PodCertificateProjection,
  path: FieldPath,
  target: Target,
): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateSignerName(certificate.signerName ?? '', path.child('signerName')));
  const keyType = certificate.keyType ?? '';
  if (!KEY_TYPES.includes(keyType))
    causes.push(notSupported(path.child('keyType'), keyType, KEY_TYPES));
  const seconds = certificate.maxExpirationSeconds ?? MIN_CERTIFICATE_SECONDS;
  const secondsPath = path.child('maxExpirationSeconds');
  if (seconds < MIN_CERTIFICATE_SECONDS || seconds > MAX_CERTIFICATE_SECONDS) {
    const bound =
      seconds < MIN_CERTIFICATE_SECONDS
        ? `>= ${MIN_CERTIFICATE_SECONDS}`
        : `<= ${MAX_CERTIFICATE_SECONDS}`;
    const message = `if provided, maxExpirationSeconds must be ${bound}`;
    causes.push(invalidValue(secondsPath, seconds, message));
  }
  let files = 0;
  for (const field of ['credentialBundlePath', 'keyPath', 'certificateChainPath'] as const) {
    const file = certificate[field];
    if (isBlank(file)) continue;
    files++;
    addAll(causes, validateNonReservedPath(file, path.child(field)));
    addAll(causes, uniqueFile(file, target));
  }
  if (files === 0) {
    const names = 'credentialBundlePath, keyPath, and certificateChainPath';
    causes.push(required(path, `specify at least one of ${names}`));
  }
  return causes;
}
