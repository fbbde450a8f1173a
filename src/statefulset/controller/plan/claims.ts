// Claims of a pod: names, objects and the volumes that mount them (section 2 of the rules).
import type {
  Embedded,
  PersistentVolumeClaim,
  Pod,
  PodSpec,
  Volume,
} from '../../../core/api/generated/types.ts';
import { isTerminating, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  CLAIM_TEMPLATE_ANNOTATION,
  pruningProtection,
  claimTemplateHash,
} from '../../../core/api/ordinal/claim-marks.ts';
import { claimName, podNameOf } from '../../../core/api/ordinal/members.ts';
import { memberClaims } from '../../../core/api/ordinal/overrides.ts';
import { classOf } from '../../../core/api/storage/match-volume.ts';
import { hasCanonicalName } from './identity.ts';
import type { Snapshot } from './snapshot.ts';

function templatesOf(set: AnySet): readonly Embedded<PersistentVolumeClaim>[] {
  return set.spec?.volumeClaimTemplates ?? [];
}

/**
 * Builds the PVCs of an ordinal, one for each claim template name (SS-202 ff.). Each PVC shares
 * objects such as `spec` with its template, so it must not be modified.
 */
export function buildClaims(set: AnySet, ordinal: number): PersistentVolumeClaim[] {
  const templates = memberClaims(set, ordinal);
  const lastOfName = (name: string) => templates.findLastIndex((other) => nameOf(other) === name);
  return templates
    .filter((template, at) => lastOfName(nameOf(template)) === at)
    .map((template) => buildClaim(set, template, ordinal));
}

function buildClaim(
  set: AnySet,
  template: Embedded<PersistentVolumeClaim>,
  ordinal: number,
): PersistentVolumeClaim {
  const { matchLabels } = set.spec?.selector ?? {};
  const metadata = { ...template.metadata };
  metadata.name = claimName(nameOf(template), set, ordinal);
  metadata.namespace = namespaceOf(set);
  if (matchLabels) metadata.labels = { ...metadata.labels, ...matchLabels };
  if (set.kind === 'OrdinalSet') {
    metadata.annotations = {
      ...pruningProtection(template),
      [CLAIM_TEMPLATE_ANNOTATION]: claimTemplateHash(template),
    };
  }
  return { ...template, apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata };
}

/** Claim volumes first, then the template's volumes of other names (SS-205 … SS-207). */
export function volumesWithClaims(
  set: AnySet,
  ordinal: number,
  volumes: readonly Volume[],
): Volume[] {
  const claimVolumes = new Map<string, Volume>();
  for (const template of templatesOf(set)) {
    const name = nameOf(template);
    const source = { claimName: claimName(name, set, ordinal) };
    claimVolumes.set(name, { name, persistentVolumeClaim: source });
  }
  return [...claimVolumes.values(), ...volumes.filter(({ name }) => !claimVolumes.has(name))];
}

/** The names that the containers mount, but that are not among the spec's volumes. */
export function undeclaredVolumes(spec: PodSpec | undefined): string[] {
  const { initContainers = [], containers = [], volumes = [] } = spec ?? {};
  const mounted = [...initContainers, ...containers]
    .flatMap(({ volumeMounts = [], volumeDevices = [] }) => [...volumeMounts, ...volumeDevices])
    .map(({ name }) => name);
  return [...new Set(mounted)].filter((name) => !volumes.some((volume) => volume.name === name));
}

/** OS-403: a pod of an older revision may still mount a claim template that has been removed. */
export const volumesOfRemovedClaims = (set: AnySet, ordinal: number, spec: PodSpec): Volume[] =>
  undeclaredVolumes(spec).map((name) => ({
    name,
    persistentVolumeClaim: { claimName: claimName(name, set, ordinal) },
  }));

/**
 * SS-215: `web-2` mounts `data-web-2` for the template `data`. Avoids allocating strings, because
 * most pods match.
 */
export function storageMatches(set: AnySet, pod: Pod, ordinal: number): boolean {
  if (ordinal < 0) return false;
  const podName = hasCanonicalName(set, pod, ordinal) ? nameOf(pod) : podNameOf(set, ordinal);
  for (const template of templatesOf(set)) {
    const name = nameOf(template);
    const claim = mountedClaim(pod, name) ?? '';
    const fits =
      claim.length === name.length + 1 + podName.length &&
      claim.startsWith(name) &&
      claim[name.length] === '-' &&
      claim.endsWith(podName);
    if (!fits) return false;
  }
  return true;
}

/**
 * OS-402, OS-403: true if the pod has a volume for each claim template, and none for a template
 * that was removed. Otherwise an OrdinalSet replaces the pod to change its volumes.
 */
export function hasExpectedVolumes(set: AnySet, pod: Pod, ordinal: number): boolean {
  if (!storageMatches(set, pod, ordinal)) return false;
  const isOfTemplate = ({ name, persistentVolumeClaim }: Volume) =>
    persistentVolumeClaim?.claimName === claimName(name, set, ordinal);
  const known = new Set([
    ...templatesOf(set).map(nameOf),
    ...(set.spec?.template.spec?.volumes ?? []).map(({ name }) => name),
  ]);
  return (pod.spec?.volumes ?? []).every(
    (volume) => known.has(volume.name) || !isOfTemplate(volume),
  );
}

/** Name of the claim that a pod mounts for a template, if it mounts one. */
export function mountedClaim(pod: Pod, template: string): string | undefined {
  const volumes = pod.spec?.volumes ?? [];
  for (let at = volumes.length - 1; at >= 0; at--) {
    const volume = volumes[at];
    if (volume?.name === template) return volume.persistentVolumeClaim?.claimName;
  }
  return undefined;
}

/**
 * The annotation on a PVC that was migrated to a new StorageClass. It names the old volume, and is
 * removed once the member works (OS-406).
 */
export const OLD_VOLUME_ANNOTATION = 'apps.ordinal.dev/old-volume';

type ClaimShape = Pick<PersistentVolumeClaim, 'spec'>;

/** OS-404: true when the data of a PVC must move to a volume of another class. */
export const needsStorageClassChange = (
  set: AnySet,
  found: PersistentVolumeClaim | undefined,
  wanted: ClaimShape,
) =>
  hasOtherClass(set, found, wanted) &&
  found?.metadata.annotations?.[OLD_VOLUME_ANNOTATION] === undefined;

function hasOtherClass(
  { spec }: AnySet,
  found: PersistentVolumeClaim | undefined,
  wanted: ClaimShape,
): boolean {
  const { storageClassName, volumeMode } = wanted.spec ?? {};
  if (!spec?.volumeMigration || storageClassName === undefined) return false;
  if (!found || found.status?.phase !== 'Bound' || isTerminating(found)) return false;
  return volumeMode !== 'Block' && classOf(found) !== storageClassName;
}

/** True if the update is going to give the member another volume in place of this one. */
export const isLeftByMigration = (set: AnySet, found: PersistentVolumeClaim, wanted: ClaimShape) =>
  set.spec?.updateStrategy?.type !== 'OnDelete' && hasOtherClass(set, found, wanted);

/** Whether the member has to be taken down for a storage class migration. */
export const needsMigration = (snapshot: Snapshot, ordinal: number) =>
  hasClaimThat(needsStorageClassChange, snapshot, ordinal);

/**
 * Like `needsMigration`, but also true if the migration has to wait because the old volume of an
 * earlier migration is still kept.
 */
export const hasOutdatedClass = (snapshot: Snapshot, ordinal: number) =>
  hasClaimThat(hasOtherClass, snapshot, ordinal);

function hasClaimThat(
  test: typeof needsStorageClassChange,
  { set, claim }: Snapshot,
  ordinal: number,
): boolean {
  if (!set.spec?.volumeMigration || ordinal < 0) return false;
  return memberClaims(set, ordinal).some((wanted) =>
    test(set, claim(claimName(nameOf(wanted), set, ordinal)), wanted),
  );
}
