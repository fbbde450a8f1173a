// The volumes of a pod: names, exactly one source each, and the sources pods commonly use.
import type { KeyToPath, Volume, StatusCause } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import {
  duplicate,
  forbidden,
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  tooLong,
  type FieldPath,
} from '../../meta/field-errors.ts';
import { validateDns1123Subdomain } from '../../meta/names.ts';
import { parseQuantity, quantitySign } from '../../meta/quantity.ts';
import { dnsLabel, dnsSubdomain, requiredText, type Causes } from '../field-rules.ts';
import { validateNoBacksteps } from '../path-validation.ts';
import { validatePullPolicy } from '../pod/container-validation.ts';
import type { VolumesByName } from '../pod/mount-validation.ts';
import { validateClaimTemplate } from './claim-validation.ts';
import { validatePortalLength } from './iscsi-validation.ts';
import { validateLegacySource } from './legacy-volume-validation.ts';
import { validateDownwardFile, validateProjectedVolume } from './projected-volume-validation.ts';
import { validateKeyToPath, validateFileMode, validateFileUser } from './volume-item-validation.ts';

const HOST_PATH_TYPES = [
  '',
  'BlockDevice',
  'CharDevice',
  'Directory',
  'DirectoryOrCreate',
  'File',
  'FileOrCreate',
  'Socket',
];
const DRIVER_LIMIT = 63;

/**
 * Field names that upstream spells irregularly in errors. `own` is used in the errors of the source
 * itself, and `extra` in the error for a volume with more than one source.
 */
export const IRREGULAR_FIELD_NAMES: Readonly<Record<string, { own?: string; extra?: string }>> = {
  gcePersistentDisk: { own: 'persistentDisk' },
  cephfs: { extra: 'cephFS' },
  downwardAPI: { extra: 'downwarAPI' },
};

/** The pod that the volumes belong to. */
export interface VolumeOwner {
  /** The name of the pod; empty in templates. */
  readonly podName: string;
  readonly isPod: boolean;
}

/** A check of one source; `path` is the source's own. */
type SourceCheck = (volume: Volume, path: FieldPath, owner: VolumeOwner) => Causes;

function legacy(kind: string): readonly [string, SourceCheck] {
  return [
    kind,
    (volume, path) =>
      validateLegacySource(volume, kind, { name: volume.name ?? '', persistent: false, path }),
  ];
}

/** Sources in validation order. If two are set, the later one is reported. */
const SOURCES = new Map<string, SourceCheck>([
  ['emptyDir', emptyDir],
  ['hostPath', ({ hostPath }, path) => validateHostPath(hostPath, path)],
  legacy('gitRepo'),
  legacy('gcePersistentDisk'),
  legacy('awsElasticBlockStore'),
  ['secret', secret],
  ['nfs', ({ nfs }, path) => validateNfs(nfs, path)],
  legacy('iscsi'),
  legacy('glusterfs'),
  legacy('flocker'),
  ['persistentVolumeClaim', claim],
  legacy('rbd'),
  legacy('cinder'),
  legacy('cephfs'),
  legacy('quobyte'),
  ['downwardAPI', downwardApi],
  legacy('fc'),
  legacy('flexVolume'),
  ['configMap', configMap],
  legacy('azureFile'),
  legacy('vsphereVolume'),
  legacy('photonPersistentDisk'),
  legacy('portworxVolume'),
  legacy('azureDisk'),
  legacy('storageos'),
  ['projected', ({ projected }, path) => validateProjectedVolume(projected ?? {}, path)],
  legacy('scaleIO'),
  ['csi', csi],
  ['ephemeral', ephemeral],
  ['image', image],
]);

/** The sources that a volume has, in validation order. */
function sourcesOf(volume: Volume): string[] {
  const own = Object.keys(volume).filter(
    (field) => SOURCES.has(field) && Reflect.get(volume, field) !== undefined,
  );
  return own.length < 2 ? own : [...SOURCES.keys()].filter((source) => own.includes(source));
}

/**
 * Validates all volumes. `valid` collects the volumes without errors, which are the only ones that
 * mounts may refer to.
 */
export function validateVolumes(
  volumes: readonly Volume[],
  path: FieldPath,
  owner: VolumeOwner & { valid: Map<string, Volume> },
): Causes {
  const created = new Set<string>();
  for (const { name, ephemeral: source } of volumes) {
    if (source !== undefined && owner.podName !== '') created.add(`${owner.podName}-${name}`);
  }
  const found: StatusCause[] = [];
  volumes.forEach((volume, i) => {
    const causes = validateVolume(volume, path.index(i), owner);
    addAll(found, causes);
    if (causes.length === 0) owner.valid.set(volume.name, volume);
    const claimName = volume.persistentVolumeClaim?.claimName;
    if (claimName !== undefined && created.has(claimName)) {
      const claimPath = path.index(i).child('persistentVolumeClaim', 'claimName');
      const message = 'must not reference a PVC that gets created for an ephemeral volume';
      found.push(invalidValue(claimPath, claimName, message));
    }
  });
  return found;
}

function validateVolume(
  volume: Volume,
  path: FieldPath,
  owner: VolumeOwner & { valid: VolumesByName },
): Causes {
  const name = volume.name ?? '';
  let found = false;
  const causes: StatusCause[] = [];
  for (const source of sourcesOf(volume)) {
    const check = SOURCES.get(source)!;
    const odd = IRREGULAR_FIELD_NAMES[source] ?? {};
    if (found) {
      causes.push(
        forbidden(path.child(odd.extra ?? source), 'may not specify more than 1 volume type'),
      );
    } else addAll(causes, check(volume, path.child(odd.own ?? source), owner));
    if (source === 'iscsi') {
      addAll(
        causes,
        validatePortalLength({ ...volume.iscsi }, path.child('name'), {
          name,
          persistent: false,
        }),
      );
    }
    found = true;
  }
  if (!found) causes.push(required(path, 'must specify a volume type'));
  const namePath = path.child('name');
  if (name === '') causes.push(required(namePath));
  else addAll(causes, dnsLabel(name, namePath));
  if (owner.valid.has(name)) causes.push(duplicate(namePath, name));
  return causes;
}

function emptyDir({ emptyDir: source }: Volume, path: FieldPath): Causes {
  const { sizeLimit = '0', mode = 0 } = source ?? {};
  const causes: StatusCause[] = [];
  if (quantitySign(parseQuantity(sizeLimit)) < 0) {
    const message = 'SizeLimit field must be a valid resource quantity';
    causes.push(forbidden(path.child('sizeLimit'), message));
  }
  if (mode < 0 || mode > 0o1777) {
    const message = 'must be a number between 0 and 01777 (octal), both inclusive';
    causes.push(invalidValue(path.child('mode'), mode, message));
  }
  return causes;
}

/** A `hostPath`, of a pod or of a persistent volume. */
export function validateHostPath(source: Volume['hostPath'], path: FieldPath): Causes {
  const { path: file = '', type } = source ?? {};
  const causes: StatusCause[] = [];
  if (file === '') {
    causes.push(required(path.child('path')));
    return causes;
  }
  addAll(causes, validateNoBacksteps(file, path.child('path')));
  if (type !== undefined && !HOST_PATH_TYPES.includes(type)) {
    causes.push(notSupported(path.child('type'), type, HOST_PATH_TYPES));
  }
  return causes;
}

/** An `nfs` source, of a pod or of a persistent volume. */
export function validateNfs(source: Volume['nfs'], path: FieldPath): Causes {
  const { server, path: file = '' } = source ?? {};
  const causes: StatusCause[] = [];
  addAll(causes, requiredText(server, path.child('server')));
  addAll(causes, requiredText(file, path.child('path')));
  if (!file.startsWith('/')) {
    causes.push(invalidValue(path.child('path'), file, 'must be an absolute path'));
  }
  return causes;
}

function secret({ secret: source }: Volume, path: FieldPath): Causes {
  return [
    ...requiredText(source?.secretName, path.child('secretName')),
    ...validateFileMode(source?.defaultMode, path.child('defaultMode')),
    ...validateFileUser(source?.defaultUser, path.child('defaultUser')),
    ...validateItems(source?.items ?? [], path.child('items')),
  ];
}

function configMap({ configMap: source }: Volume, path: FieldPath): Causes {
  return [
    ...requiredText(source?.name, path.child('name')),
    ...validateFileMode(source?.defaultMode, path.child('defaultMode')),
    ...validateFileUser(source?.defaultUser, path.child('defaultUser')),
    ...validateItems(source?.items ?? [], path.child('items')),
  ];
}

function validateItems(items: readonly KeyToPath[], path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const [i, item] of items.entries()) addAll(causes, validateKeyToPath(item, path.index(i)));
  return causes;
}

function claim({ persistentVolumeClaim: source }: Volume, path: FieldPath): Causes {
  return requiredText(source?.claimName, path.child('claimName'));
}

function downwardApi({ downwardAPI: source }: Volume, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateFileMode(source?.defaultMode, path.child('defaultMode')));
  addAll(causes, validateFileUser(source?.defaultUser, path.child('defaultUser')));
  // Upstream reports the errors of every file at the volume's path, without the file's index.
  for (const file of source?.items ?? []) addAll(causes, validateDownwardFile(file, path));
  return causes;
}

function csi({ csi: source }: Volume, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateDriverName(source?.driver ?? '', path.child('driver')));
  const reference = source?.nodePublishSecretRef;
  if (reference === undefined) return causes;
  const name = reference.name ?? '';
  if (name === '') causes.push(required(path.child('nodePublishSecretRef', 'name')));
  else addAll(causes, dnsSubdomain(name, path.child('name')));
  return causes;
}

/** The name of a CSI driver: a subdomain of at most 63 characters. */
export function validateDriverName(name: string, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (name === '') {
    causes.push(required(path));
    return causes;
  }
  if (name.length > DRIVER_LIMIT) causes.push(tooLong(path, DRIVER_LIMIT));
  addAll(causes, invalidForEach(path, name, validateDns1123Subdomain(name.toLowerCase())));
  return causes;
}

function ephemeral(volume: Volume, path: FieldPath, { podName }: VolumeOwner): Causes {
  const template = volume.ephemeral?.volumeClaimTemplate;
  const templatePath = path.child('volumeClaimTemplate');
  const causes: StatusCause[] = [];
  if (template === undefined) causes.push(required(templatePath));
  else addAll(causes, validateClaimTemplate(template, templatePath));
  if (podName === '' || (volume.name ?? '') === '') return causes;
  const claimName = `${podName}-${volume.name}`;
  for (const message of validateDns1123Subdomain(claimName)) {
    causes.push(
      invalidValue(path.child('name'), volume.name, `PVC name "${claimName}": ${message}`),
    );
  }
  return causes;
}

function image({ image: source }: Volume, path: FieldPath, { isPod }: VolumeOwner): Causes {
  const causes: StatusCause[] = [];
  if (isPod) addAll(causes, requiredText(source?.reference, path.child('reference')));
  addAll(causes, validatePullPolicy(source?.pullPolicy, path.child('pullPolicy')));
  return causes;
}
