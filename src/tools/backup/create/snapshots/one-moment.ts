// What a backup does if the snapshots of an application are not from one moment.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import {
  controllerOf,
  keyOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import type { PodVolumes } from '../../../stops/reader-beside.ts';
import type { ClaimUser } from '../../objects/claim-users.ts';
import type { ExaminedDatabases } from '../databases/examine-databases.ts';
import { claimGroups } from './claim-groups.ts';
import { runningPodsOn } from './running-pods.ts';
import { canSnapshotTogether, type ClaimSnapshot } from './snapshots.ts';

interface Volumes {
  /** The PVCs of one namespace. */
  readonly claims: readonly PersistentVolumeClaim[];
  readonly objects: readonly KubernetesObject[];
  readonly databases: ExaminedDatabases;
}

/** The PVCs of the running databases that would be torn apart by their snapshots. */
export async function claimsThatWouldTear(
  { client }: OpenCluster,
  { claims, objects, databases }: Volumes,
): Promise<PersistentVolumeClaim[]> {
  if (claims.length < 2) return [];
  const pods = await listPods(client, namespaceOf(claims[0]!));
  const groups = claimGroups(claims, objects);
  const torn: PersistentVolumeClaim[] = [];
  for (const volumes of runningPodsOn(claims, { objects, pods })) {
    const split = await databases.splitIn(volumes);
    if (!split) continue;
    const group = groups.find((one) => split.claims.every((claim) => one.claims.includes(claim)));
    if (!group || !(await canSnapshotTogether(client, group))) torn.push(...split.claims);
  }
  return torn;
}

const REMEDY =
  'With --allow-downtime, the backup stops the pod for its copy if it may. Without a stop, it needs group snapshots of a set, or a --before hook that writes a dump';

/** Returns the reason for each PVC of a database that the snapshots have torn apart. */
export async function findTornClaims(
  running: readonly PodVolumes[],
  snapshots: readonly ClaimSnapshot[],
  databases: ExaminedDatabases,
): Promise<Map<PersistentVolumeClaim, string>> {
  const momentOf = new Map(snapshots.map(({ claim, moment }) => [claim, moment]));
  const differ = ({ claims }: Pick<PodVolumes, 'claims'>) =>
    new Set(claims.map((claim) => momentOf.get(claim))).size > 1;
  const torn = new Map<PersistentVolumeClaim, string>();
  for (const volumes of running.filter(differ)) {
    const split = await databases.splitIn(volumes);
    if (!split || !differ(split)) continue;
    const reason = `${split.text}, whose copies are not from one moment, so a restore may silently lack rows. ${REMEDY}`;
    for (const claim of split.claims) torn.set(claim, reason);
  }
  return torn;
}

/**
 * Warns about each application whose volumes were not snapshotted at the same moment. All sets of
 * one operator's object count as one application.
 */
export function warnOfMoments(
  users: readonly ClaimUser[],
  snapshots: readonly ClaimSnapshot[],
  { warn }: OperationContext,
): void {
  const momentOf = new Map(snapshots.map(({ claim, moment }) => [claim, moment]));
  const moments = new Map<string, Set<string | undefined>>();
  for (const { set, member, claims } of users) {
    const owner = set && controllerOf(set);
    const own = set ? `${set.kind} ${keyOf(set)}` : member.name;
    const application = owner ? `${owner.kind} ${namespaceOf(set)}/${owner.name}` : own;
    const seen = moments.get(application) ?? new Set();
    for (const claim of claims) if (momentOf.has(claim)) seen.add(momentOf.get(claim));
    moments.set(application, seen);
  }
  for (const [application, { size }] of moments) {
    if (size < 2) continue;
    warn(
      `warning: the volumes of ${application} were snapshotted separately, so they are not from one moment; that needs a VolumeGroupSnapshotClass`,
    );
  }
}
