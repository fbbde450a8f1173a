// Warnings about pod volumes: deprecated sources and overlapping paths.
import type { PersistentVolumeClaimSpec, Volume, VolumeProjection } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import type { FieldPath } from '../../meta/field-errors.ts';
import { goQuote } from '../../meta/go-quote.ts';
import { withoutSlashes } from '../../meta/names.ts';
import { isWholeQuantity, parseQuantity } from '../../meta/quantity.ts';
import { FileTree, type VolumeFile } from './file-tree.ts';

type Warnings = readonly string[];

/** The field a warning names, and what it says. */
const DEPRECATED: Readonly<Record<string, readonly [field: string, message: string]>> = {
  photonPersistentDisk: ['photonPersistentDisk', 'deprecated in v1.11, non-functional in v1.16+'],
  gitRepo: ['gitRepo', 'deprecated in v1.11, and disabled by default in v1.33+'],
  scaleIO: ['scaleIO', 'deprecated in v1.16, non-functional in v1.22+'],
  flocker: ['flocker', 'deprecated in v1.22, non-functional in v1.25+'],
  storageos: ['storageOS', 'deprecated in v1.22, non-functional in v1.25+'],
  quobyte: ['quobyte', 'deprecated in v1.22, non-functional in v1.25+'],
  glusterfs: ['glusterfs', 'deprecated in v1.25, non-functional in v1.26+'],
  cephfs: ['cephfs', 'deprecated in v1.28, non-functional in v1.31+'],
  rbd: ['rbd', 'deprecated in v1.28, non-functional in v1.31+'],
};

/** Warns about a deprecated source of the pod volume or PersistentVolume at `path`. */
export function deprecatedSourceWarnings(
  volume: object,
  path: FieldPath,
  sources: readonly string[] = Object.keys(DEPRECATED),
): Warnings {
  const warnings: string[] = [];
  for (const source of sources) {
    const found = DEPRECATED[source];
    if (found === undefined || Reflect.get(volume, source) === undefined) continue;
    warnings.push(`${path.child(found[0]).toString()}: ${found[1]}`);
  }
  return warnings;
}

/** Warnings about the volumes at `path`. */
export function volumeWarnings(volumes: readonly Volume[], path: FieldPath): Warnings {
  const warnings: string[] = [];
  volumes.forEach((volume, i) => {
    const volumePath = path.index(i);
    addAll(warnings, deprecatedSourceWarnings(volume, volumePath));
    const claim = volume.ephemeral?.volumeClaimTemplate?.spec;
    if (!claim) return;
    const claimPath = volumePath.child('ephemeral', 'volumeClaimTemplate', 'spec');
    addAll(warnings, claimSpecWarnings(claim, claimPath));
  });
  for (const volume of volumes) addAll(warnings, overlapWarnings(volume));
  return warnings;
}

/** Warnings about the spec of a claim at `path`. */
export function claimSpecWarnings(spec: PersistentVolumeClaimSpec, path: FieldPath): Warnings {
  const warnings: string[] = [];
  for (const side of ['requests', 'limits'] as const) {
    const amount = spec.resources?.[side]?.['storage'];
    addAll(warnings, fractionWarnings(amount, path.child('resources', side).key('storage')));
  }
  return warnings;
}

/** Warns about a fractional number of bytes. */
export function fractionWarnings(amount: string | undefined, path: FieldPath): Warnings {
  if (amount === undefined || isWholeQuantity(parseQuantity(amount))) return [];
  const value = `fractional byte value ${goQuote(amount)}`;
  return [`${path.toString()}: ${value} is invalid, must be an integer`];
}

type Items = readonly { path?: string | undefined }[];

function files(items: Items, source = ''): VolumeFile[] {
  return items.map(({ path }) => ({ path: path ?? '', source }));
}

/** Warns about files of a volume whose paths are equal or nested. */
function overlapWarnings(volume: Volume): Warnings {
  const { name, configMap, secret, downwardAPI, projected } = volume;
  const say = (what: string, overlap: string) =>
    `volume ${goQuote(name)} (${what}): overlapping paths: ${overlap}`;
  const warnings: string[] = [];
  const look = (what: string, items: Items) => {
    for (const overlap of overlaps(files(items), new FileTree())) warnings.push(say(what, overlap));
  };
  if (configMap?.items) look(`ConfigMap ${goQuote(configMap.name ?? '')}`, configMap.items);
  if (secret?.items) look(`Secret ${goQuote(secret.secretName ?? '')}`, secret.items);
  if (downwardAPI?.items) look('DownwardAPI', downwardAPI.items);
  if (!projected?.sources) return warnings;
  const all = new FileTree();
  for (const source of projected.sources) {
    if (Object.values(source).every((member) => member === undefined)) {
      warnings.push(`volume ${goQuote(name)} (Projected) has no sources provided`);
    } else {
      const found = overlaps(projectedFiles(source), all);
      for (const overlap of found) warnings.push(say('Projected', overlap));
    }
  }
  return warnings;
}

function projectedFiles(source: VolumeProjection): VolumeFile[] {
  const { configMap, secret, downwardAPI, serviceAccountToken, clusterTrustBundle } = source;
  if (configMap?.items) return files(configMap.items, `ConfigMap ${goQuote(configMap.name ?? '')}`);
  if (secret?.items) return files(secret.items, `Secret ${goQuote(secret.name ?? '')}`);
  if (downwardAPI?.items) return files(downwardAPI.items, 'DownwardAPI');
  if (serviceAccountToken) return files([serviceAccountToken], 'ServiceAccountToken');
  if (clusterTrustBundle) {
    const bundle = clusterTrustBundle.name ?? clusterTrustBundle.signerName ?? '';
    return files([clusterTrustBundle], `ClusterTrustBundle ${goQuote(bundle)}`);
  }
  return [];
}

/** Adds files to the tree and reports overlapping paths. */
function overlaps(added: readonly VolumeFile[], tree: FileTree): readonly string[] {
  const found: string[] = [];
  for (const { path, source } of added) {
    const file = { path: withoutSlashes(path), source };
    for (const other of tree.add(file)) found.push(`${shown(file)} with ${shown(other)}`);
  }
  return found;
}

function shown({ path, source }: VolumeFile): string {
  return source === '' ? goQuote(path) : `${goQuote(path)} (${source})`;
}
