// Describes the volumes of a new backup, so that later backups can tell whether they continue it.
// Pure.
import { namedPodTemplatesOf } from '../../../core/api/core/pod/pod-specs.ts';
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { isClaim } from '../../../core/api/meta/group-kind.ts';
import {
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { isDividedSet, type AnySet, isSet } from '../../../core/api/ordinal/any-set.ts';
import { dataOriginOf } from '../../../core/api/ordinal/data-origin.ts';
import {
  activeOrdinalsOf,
  claimName,
  memberClaimParts,
} from '../../../core/api/ordinal/members.ts';
import { scopeName, sha256 } from '../format/backup-format.ts';
import type { VolumeMeasure, VolumeRecord } from '../format/volume-record.ts';
import { namedClaims } from './claim-users.ts';
import { releaseOf } from './helm-release.ts';
import { coveredScopes } from './named-objects.ts';
import { setKeyOf } from './set-name.ts';

const NO_DATA: VolumeMeasure = { storedBytes: 0, compression: '', files: 0, fileBytes: 0 };
/**
 * Matches the name of a dynamically provisioned PersistentVolume. Unlike a hand-written name, it is
 * never reused.
 */
const PROVISIONED_VOLUME = /^pvc-[0-9a-f]{8}-[0-9a-f-]{27}$/;

export interface ReadVolumes {
  readonly objects: readonly KubernetesObject[];
  /** By `namespace/name`. */
  readonly measures: ReadonlyMap<string, VolumeMeasure>;
  /** Whether the PVC with this `namespace/name` may exist although it is not among the objects. */
  readonly mayExist: (claim: string) => boolean;
}

export function volumeRecords({ objects, measures, mayExist }: ReadVolumes): VolumeRecord[] {
  const namespaces = new Set(
    objects.filter((object) => isClaim(object) || isSet(object)).map(namespaceOf),
  );
  return [...namespaces].flatMap((namespace) => {
    const near = objects.filter((object) => namespaceOf(object) === namespace);
    const claims = near.filter(isClaim);
    const sets = near.filter(isSet);
    const placeOf = placesIn(namespace, near);
    const records = claims.map((claim): VolumeRecord => {
      const { restore, claims: uids } = dataOriginOf(claim);
      const isUnbound = !claim.spec?.volumeName;
      const measure = measures.get(keyOf(claim)) ?? (isUnbound ? NO_DATA : undefined);
      return {
        ...placeOf(nameOf(claim), claim),
        ids: idsOf(claim),
        ...(uids.length > 1 && { isMigrated: true }),
        ...(restore && { restore }),
        ...(measure && { measure }),
      };
    });
    const present = new Set(claims.map(nameOf));
    const missing = sets
      .flatMap(claimNamesOf)
      .filter((one) => !present.has(one) && !mayExist(`${namespace}/${one}`));
    return [
      ...records,
      ...missing.map((name) => ({ ...placeOf(name), ids: [], measure: NO_DATA })),
    ];
  });
}

/**
 * The IDs by which later backups recognize the PVC's data. They are digests, because the PVC's UID
 * is the secret key of the fingerprints in the volume's index.
 */
function idsOf(claim: PersistentVolumeClaim): string[] {
  const volume = claim.spec?.volumeName ?? '';
  const names = [
    ...dataOriginOf(claim).claims,
    ...(PROVISIONED_VOLUME.test(volume) ? [volume] : []),
  ];
  return names.map((name) => sha256(`volume ${name}`).slice(0, 32));
}

/** The PVCs that the set's running members should have in this cluster. */
function claimNamesOf(set: AnySet): string[] {
  if (set.kind === 'OrdinalSet' && isDividedSet(set)) return [];
  return (set.spec?.volumeClaimTemplates ?? []).flatMap((template) =>
    activeOrdinalsOf(set).map((ordinal) => claimName(nameOf(template), set, ordinal)),
  );
}

/** Returns a function that finds the group of a PVC, and the applications that it belongs to. */
function placesIn(namespace: string, near: readonly KubernetesObject[]) {
  const sets = near.filter(isSet).map((set) => ({
    set,
    active: activeOrdinalsOf(set),
    names: namedClaims(set.spec?.template ?? {}),
  }));
  const workloads = near.flatMap((object) =>
    namedPodTemplatesOf(object).map(([, template]) => ({ object, names: namedClaims(template) })),
  );
  return (name: string, claim?: PersistentVolumeClaim) => {
    const member = sets.find(({ set }) => memberClaimParts(name, set));
    const parts = member && memberClaimParts(name, member.set);
    const users = [
      ...(member ? [member.set] : []),
      ...sets.flatMap(({ set, names }) => (names.has(name) ? set : [])),
      ...workloads.flatMap(({ object, names }) => (names.has(name) ? object : [])),
    ];
    return {
      claim: `${namespace}/${name}`,
      group: `${namespace}/${parts ? `${parts.template}-${nameOf(member.set)}` : name}`,
      scopes: scopesOfUsers(namespace, users, claim),
      ...(parts && !member.active.includes(Number(parts.ordinal)) && { isIdle: true }),
    };
  };
}

/** The scopes of the namespace, and of the applications that have the workloads and the PVC. */
export function scopesOfUsers(
  namespace: string,
  users: readonly KubernetesObject[],
  claim?: PersistentVolumeClaim,
): string[] {
  const scopeOf = (kind: string, name: string) => scopeName(setKeyOf({ kind, namespace, name }));
  const releases = [...users, ...(claim ? [claim] : [])].flatMap(
    (object) => releaseOf(object) ?? [],
  );
  const ofReleases = releases.map((release) => scopeOf('Helm release', release));
  return [...new Set([...coveredScopes(users), ...ofReleases, scopeOf('Namespace', namespace)])];
}
