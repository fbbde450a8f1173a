// Finds the known databases whose data a copy of their PVCs would lack, and says so.
import type { Pod } from '../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import type { HelperPodRequirements } from '../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { databaseOf } from '../../catalog/plan/catalog.ts';
import type { DataOutside } from '../../catalog/plan/data/data-outside.ts';
import { hasOwnFilesOnPvc } from '../../stops/find-own-files.ts';
import { correctionOf, whereText } from '../../stops/plan/lost-data.ts';
import { readDataOutside } from '../../stops/read-databases.ts';
import type { LeftOutItem } from '../format/backup-format.ts';
import { byNamespace, claimUsers, podTemplateOf, type ClaimUser } from '../objects/claim-users.ts';
import { knownObjectsOf } from '../objects/known-objects.ts';
import { listPods } from '../objects/list-pods.ts';
import { isClaim, titleOf } from '../objects/stored-objects.ts';
import type { BackupHooks } from './plan-hooks.ts';
import { unsavedWritesWarning } from './unsaved-writes.ts';

export interface ExaminedDatabases {
  /** What the backup records about the databases that it lacks. */
  readonly notes: readonly LeftOutItem[];
  /** Defined if the pod's database is outside its PVC, and no files there show otherwise. */
  dataOutsideOf(pod: Pod): Promise<DataOutside | undefined>;
  /** Call it for the PVCs that are read while their pod runs. */
  warnOfUnsavedWrites(user: ClaimUser): void;
}

interface Subject {
  readonly objects: readonly KubernetesObject[];
  readonly hooks: BackupHooks;
  readonly helper: HelperPodRequirements;
}

export async function examineDatabases(
  cluster: OpenCluster,
  { objects, hooks, helper }: Subject,
  work: OperationContext,
): Promise<ExaminedDatabases> {
  const notes = new Map<string, LeftOutItem>();
  const overruled = new Set<string>();
  for (const user of await databaseUsers(cluster, objects)) {
    const { pod } = user.member;
    const [found] = await readDataOutside(cluster.client, pod ? [pod] : []);
    if (!found) continue;
    if (await hasOwnFilesOnPvc(cluster, { ...found, ...user, helper }, work)) {
      overruled.add(uidOf(found.pod));
    } else if (!found.isAccepted) {
      const what = `volumes of ${workloadTitle(user, found.pod)}`;
      notes.set(what, { what, reason: absenceText(found.outside) });
    }
  }
  for (const { what, reason } of notes.values()) work.warn(`warning: ${what}: ${reason}`);
  const known = knownObjectsOf(objects);
  return {
    notes: [...notes.values()],
    async dataOutsideOf(pod) {
      if (overruled.has(uidOf(pod))) return undefined;
      return (await readDataOutside(cluster.client, [pod]))[0]?.outside;
    },
    warnOfUnsavedWrites(user) {
      const { pod } = user.member;
      if (!pod) return;
      const title = workloadTitle(user, pod);
      const warning = unsavedWritesWarning(pod, { title, claims: user.claims, known, hooks });
      if (warning) work.warn(warning);
    },
  };
}

/** Pods are listed only in the namespaces that have a known database. */
async function databaseUsers({ client }: OpenCluster, objects: readonly KubernetesObject[]) {
  const hasDatabase = (one: KubernetesObject) =>
    podTemplateOf(one)?.spec?.containers?.some(databaseOf);
  const namespaces = new Set(objects.filter(hasDatabase).map(namespaceOf));
  const claims = objects.filter(isClaim).filter((one) => namespaces.has(namespaceOf(one)));
  const users: ClaimUser[] = [];
  for (const near of byNamespace(claims)) {
    const pods = await listPods(client, namespaceOf(near[0]!));
    users.push(...claimUsers(near, { objects, pods }));
  }
  return users;
}

function workloadTitle({ set, member }: ClaimUser, pod: Pod): string {
  if (set) return titleOf(set);
  const [kind, name] = member.name.split(' ');
  return name && kind !== 'PVC' && member.name !== nameOf(pod)
    ? `${kind} ${namespaceOf(pod)}/${name}`
    : `Pod ${keyOf(pod)}`;
}

function absenceText(outside: DataOutside): string {
  const what = outside.directory.content === 'files' ? 'the database' : 'a part of the database';
  const absence = outside.isCertain ? 'is not in the backup' : 'is probably not in the backup';
  return `${what} ${absence}, because ${whereText(outside)}. To correct that, ${correctionOf(outside)}`;
}
