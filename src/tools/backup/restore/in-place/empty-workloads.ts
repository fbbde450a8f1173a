// Finds the workloads whose PVCs are empty, both now and in the backup. A restore has nothing to
// write for them, and a stop would erase the files that they may keep in their containers.
import { podReferences } from '../../../../core/api/core/pod/pod-references.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  titleOf,
  controllerOf,
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../../core/api/meta/status-error.ts';
import { configMaps } from '../../../../core/api/resources.ts';
import { warningOf } from '../../../../core/base/pure/warning.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { mountAll, withHelper } from '../../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { runningUserOf } from '../../../../core/volume-copy/running-user.ts';
import { trySecondMount } from '../../../../core/volume-copy/second-mount.ts';
import { STORAGE_ENTRIES } from '../../../../core/volume-guard/plan/storage-entries.ts';
import { lookForAnyFile } from '../../../stops/find-any-file.ts';
import type { LookResult } from '../../../stops/plan/finding-states.ts';
import { examineDatabases } from '../../create/databases/examine-databases.ts';
import { mountRequestsOf, podsUsing } from '../../objects/claim-users.ts';
import { claimWorkloads } from '../../objects/claim-workloads.ts';
import { isTemporaryObject } from '../../objects/stored-objects.ts';
import { findUnfinishedRestores } from '../../plan/unfinished-restore.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { findStoredFile } from '../../read/stored-files.ts';
import { restoredMembers, type RestoredMember, type RestoredVolume } from './restored-members.ts';

/** Directories alone do not compress to this size, so a larger archive need not be read. */
const EMPTY_ARCHIVE_BYTES_MAX = 2 ** 20;

interface Replacement {
  readonly backup: ReadBackup;
  /** The members whose data would be replaced. */
  readonly members: readonly RestoredMember[];
  /** The workloads that only the backup has. */
  readonly missing?: readonly KubernetesObject[];
}

/** A workload, or all workloads of one operator's object, with all their PVCs in the backup. */
interface Candidate {
  readonly workloads: readonly KubernetesObject[];
  readonly members: readonly RestoredMember[];
  readonly pods: readonly Pod[];
}

/**
 * Returns the members that still have data to replace, and the titles of the workloads that are
 * left running. It never spares a part of a set, whose members could overwrite the restored ones.
 */
export async function spareEmptyWorkloads(
  cluster: OpenCluster,
  replacement: Replacement,
  work: OperationContext,
): Promise<{ members: RestoredMember[]; leftRunning: string[] }> {
  const { backup, members } = replacement;
  const spared = new Set<string>();
  const leftRunning: string[] = [];
  for (const candidate of await emptyInBackup(cluster.client, replacement, work)) {
    if (await mayWriteOnStop(cluster, { candidate, backup }, work)) continue;
    if (!(await isEmptyNow(cluster, { candidate, backup }, work))) continue;
    for (const name of claimsOf(candidate.members)) spared.add(name);
    leftRunning.push(...candidate.workloads.map(titleOf));
    work.warn(
      ...warningOf(
        'left-running',
        `${titlesOf(candidate)} is left running, because ${claimsText(candidate)} empty, both now and in the backup. Its data may be elsewhere, such as in the container, where it is not restored and a stop would erase it`,
      ),
    );
  }
  const rest = members.flatMap((member) => {
    const volumes = member.volumes.filter(({ stored }) => !spared.has(nameOf(stored)));
    if (volumes.length === member.volumes.length) return member;
    return volumes.length > 0 ? { ...member, volumes } : [];
  });
  return { members: rest, leftRunning };
}

/** For a dry run, which creates no pod to look at the volumes. */
export async function warnOfEmptyWorkloads(
  client: Client,
  replacement: Replacement,
  work: OperationContext,
): Promise<void> {
  for (const candidate of await emptyInBackup(client, replacement, work))
    work.warn(
      `${claimsText(candidate)} empty in the backup, so the restore may leave ${titlesOf(candidate)} running; a dry run does not look at the present files`,
    );
}

export const claimsOf = (members: readonly RestoredMember[]) =>
  members.flatMap(({ volumes }) => volumes.map(({ stored }) => nameOf(stored)));

const liveClaimsOf = ({ volumes }: RestoredMember) => volumes.flatMap(({ live }) => live ?? []);

const titlesOf = ({ workloads }: Candidate) => workloads.map(titleOf).join(' with ');

function claimsText({ members }: Candidate): string {
  const names = claimsOf(members);
  return names.length > 1 ? `PVCs ${abbreviatedList(names)} are` : `PVC ${names[0]} is`;
}

/** The running workloads that the restore would stop, and of which the backup has no file. */
export async function emptyInBackup(
  client: Client,
  { backup, members, missing = [] }: Replacement,
  work: OperationContext,
): Promise<Candidate[]> {
  const [first] = members;
  if (!first?.volumes[0]) return [];
  const namespace = namespaceOf(first.volumes[0].stored);
  const stored = backup.objects
    .filter((object) => isClaim(object) && namespaceOf(object) === namespace)
    .map(nameOf);
  const candidates: Candidate[] = [];
  for (const workloads of byController(first.workloads)) {
    const isMissing = (workload: KubernetesObject) =>
      missing.some((object) => titleOf(object) === titleOf(workload));
    const hasSurplus = members.some(({ set, surplus }) => surplus && workloads.includes(set!));
    if (workloads.some(isMissing) || hasSurplus) continue;
    const users = claimWorkloads(stored, { live: workloads, stored: [], pods: [] });
    const isWanted = (claim: string) => users.some(({ claims }) => claims.includes(claim));
    const replaced = members
      .flatMap(({ volumes }) => volumes)
      .filter((volume) => isWanted(nameOf(volume.stored)));
    if (replaced.length === 0 || replaced.some((volume) => hasKnownFiles(backup, volume))) continue;
    // The restore of one member or PVC has only a part of the workload.
    const all = await restoredMembers(client, backup, { namespace, workloads, isWanted });
    const pods = await podsToSpare(client, all);
    if (pods.length > 0 && (await lacksFiles(backup, all, work)))
      candidates.push({ workloads, members: all, pods });
  }
  return candidates;
}

/** The sets of one operator's object are one database. */
function byController(workloads: readonly KubernetesObject[]): KubernetesObject[][] {
  const groupOf = (workload: KubernetesObject) => controllerOf(workload)?.uid ?? titleOf(workload);
  return [...new Set(workloads.map(groupOf))].map((group) =>
    workloads.filter((workload) => groupOf(workload) === group),
  );
}

/** None if a PVC has to be created, or if an earlier restore has to be finished. */
async function podsToSpare(client: Client, members: readonly RestoredMember[]): Promise<Pod[]> {
  if (members.some(({ unfinished, volumes }) => unfinished ?? volumes.some(({ loss }) => loss)))
    return [];
  const claims = members.flatMap(liveClaimsOf);
  const pods = await listPods(client, namespaceOf(claims[0]!));
  const blocked = findUnfinishedRestores({ pods, claims: [] }).flatMap(
    ({ claimNames }) => claimNames,
  );
  if (claims.some((claim) => blocked.includes(nameOf(claim)))) return [];
  return podsUsing(claims, pods).filter((pod) => !isTemporaryObject(pod));
}

function hasKnownFiles({ info }: ReadBackup, { files, stored }: RestoredVolume): boolean {
  const { measure } = info.volumes?.find(({ claim }) => claim === keyOf(stored)) ?? {};
  return files.kind === 'raw' || !!measure?.files || (files.bytes ?? 0) > EMPTY_ARCHIVE_BYTES_MAX;
}

/** Reads the archives, because older backups and replaced data have no count of their files. */
async function lacksFiles(
  backup: ReadBackup,
  members: readonly RestoredMember[],
  work: OperationContext,
): Promise<boolean> {
  const volumes = members.flatMap((member) => member.volumes);
  if (volumes.some((volume) => hasKnownFiles(backup, volume))) return false;
  const isData = (path: string) => !STORAGE_ENTRIES.includes(path.split('/')[0] ?? '');
  for (const { files: volume } of volumes)
    if ((await findStoredFile({ backup, volume }, isData, work)) !== undefined) return false;
  return true;
}

interface Examination {
  readonly candidate: Candidate;
  readonly backup: ReadBackup;
}

/** Asks as a backup would, with the present settings of the pods. */
async function mayWriteOnStop(
  cluster: OpenCluster,
  { candidate: { workloads, members, pods }, backup }: Examination,
  work: OperationContext,
): Promise<boolean> {
  const api = cluster.client.resource(configMaps);
  const namespace = namespaceOf(pods[0]!);
  const objects: KubernetesObject[] = [...workloads, ...members.flatMap(liveClaimsOf)];
  for (const name of new Set(pods.flatMap((pod) => [...podReferences(pod).configMaps]))) {
    const settings = await api.get({ namespace, name }).catch(ignoring(isNotFoundOrForbidden));
    if (settings) objects.push(settings);
  }
  // The warnings of the examination are about a backup.
  const databases = await examineDatabases(
    cluster,
    { objects, hooks: {}, helper: backup.reader.helper },
    { ...work, warn: () => {} },
  );
  for (const restored of members) {
    const { set, member, isActive } = restored;
    const claims = liveClaimsOf(restored);
    for (const pod of podsUsing(claims, pods))
      if (await databases.mayWriteOnStop({ member, claims, isActive, ...(set && { set }) }, pod))
        return true;
  }
  return false;
}

/** False for a volume that a helper pod cannot look at while its member runs. */
async function isEmptyNow(
  cluster: OpenCluster,
  { candidate, backup }: Examination,
  work: OperationContext,
): Promise<boolean> {
  for (const restored of candidate.members) {
    const { member } = restored;
    const claims = liveClaimsOf(restored);
    const request = {
      ...backup.reader.helper,
      namespace: namespaceOf(claims[0]!),
      member,
      placement: 'beside-member' as const,
      volumes: mountAll(mountRequestsOf(claims), { readOnly: true }),
      findUser: () => runningUserOf(cluster, member),
    };
    let result = 'not-examined' as LookResult;
    await trySecondMount(claims, async () => {
      result = await withHelper(cluster, { request, work }, (shell) =>
        lookForAnyFile(shell, claims, work),
      );
    });
    if (result !== 'absent') return false;
  }
  return true;
}
