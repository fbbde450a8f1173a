// Finds the databases whose data a copy of their PVCs would lack, before and after that copy.
import { podTemplateOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  keyOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { HelperPodRequirements } from '../../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import type { DataOutside } from '../../../catalog/plan/data/data-outside.ts';
import { knownObjectsOf } from '../../../catalog/plan/data/known-objects.ts';
import { serversOfPod } from '../../../catalog/plan/data/servers.ts';
import { savingServersOf } from '../../../databases/databases.ts';
import { lookForOwnFiles } from '../../../stops/find-own-files.ts';
import { actionsOn, type PodWithDataOutside } from '../../../stops/plan/finding-states.ts';
import { readDataOutside } from '../../../stops/read-databases.ts';
import type { PodVolumes } from '../../../stops/reader-beside.ts';
import type { LeftOutItem } from '../../format/backup-format.ts';
import { partOf } from '../../format/partial.ts';
import type { VolumeMeasure } from '../../format/volume-record.ts';
import { byNamespace, claimUsers, podsUsing, type ClaimUser } from '../../objects/claim-users.ts';
import { hookOf, type BackupHooks } from '../hooks/plan-hooks.ts';
import {
  emptyVolumeWarnings,
  mayWriteOnStop,
  workloadOfUser,
  type CopiedUser,
  type CopyMethod,
} from './empty-volumes.ts';
import { hasFileOnClaims } from './find-file.ts';
import { absenceText, absentByFinding, absentByMeasure } from './missing-databases.ts';
import { findSplitDatabase, type SplitDatabase } from './split-databases.ts';
import { UnsavedKeys } from './unsaved-keys.ts';
import { lookInDirectory, unstoredDatabases } from './unstored-databases.ts';

export interface ExaminedDatabases {
  /** What the backup records about the databases that it lacks, without being partial. */
  readonly notes: readonly LeftOutItem[];
  /** Defined if the pod must not stop, because it would lose this database. */
  lostOnStop(pod: Pod): Promise<DataOutside | undefined>;
  /** Whether a stop may put the first file on the user's PVCs, and is not known to lose data. */
  mayWriteOnStop(user: ClaimUser, pod: Pod): Promise<boolean>;
  /**
   * Has each server on these PVCs of one namespace save. Call it before the hooks. Returns false if
   * one has keys only in memory that a stop would lose.
   */
  saveKeys(users: readonly ClaimUser[], copy?: { readonly stopsPods: boolean }): Promise<boolean>;
  readonly keys: Omit<UnsavedKeys, 'save' | 'missing' | 'explainsEmptiness'>;
  /** Defined if separate snapshots would tear a database of the pod apart, and no hook runs. */
  splitIn(volumes: PodVolumes): Promise<SplitDatabase | undefined>;
  /** Call it whenever PVCs are read. */
  onCopy(user: ClaimUser, method: CopyMethod): void;
  /** Warns of empty volumes. Returns an item for each database, or part of one, that is missing. */
  conclude(measures: ReadonlyMap<string, VolumeMeasure>): LeftOutItem[];
}

interface Subject {
  readonly objects: readonly KubernetesObject[];
  readonly hooks: BackupHooks;
  readonly helper: HelperPodRequirements;
}

export async function examineDatabases(
  cluster: OpenCluster,
  subject: Subject,
  work: OperationContext,
): Promise<ExaminedDatabases> {
  const { objects } = subject;
  const { notes, absent, looks, seen } = await lookAtFindings(cluster, subject, work);
  for (const { what, reason } of notes) work.warn(`warning: ${what}: ${reason}`);
  const known = knownObjectsOf(objects);
  const unstored = await unstoredDatabases(cluster, { objects, known }, work);
  const copies = new Map<string, CopiedUser>();
  const keys = new UnsavedKeys(cluster, work);
  const savingPodsOf = savingPodFinder(cluster, objects);
  const findingOf = async (pod: Pod) => {
    const findings = (await readDataOutside(cluster.client, [pod]))
      .map((finding) => ({ ...finding, look: looks.get(serverKey(finding)) }))
      .map((finding) => (seen.has(serverKey(finding)) ? asCertain(finding) : finding))
      .filter((finding) => actionsOn(finding).downtime !== 'as-usual');
    return findings.find((finding) => actionsOn(finding).downtime === 'never') ?? findings[0];
  };
  const describe = (user: ClaimUser, pod: Pod) => ({
    ...workloadOfUser(user, pod, objects),
    pod,
    claims: user.claims,
    known,
  });
  return {
    notes,
    async lostOnStop(pod) {
      const finding = await findingOf(pod);
      return finding && actionsOn(finding).downtime === 'never' ? finding.outside : undefined;
    },
    mayWriteOnStop: async (user, pod) =>
      mayWriteOnStop(describe(user, pod)) && !(await findingOf(pod)),
    keys,
    async saveKeys(users, { stopsPods } = { stopsPods: false }) {
      // A pod that is stopped for its copy does not run the hooks in its annotations.
      const hooks = stopsPods ? { ...subject.hooks, ignoreHookAnnotations: true } : subject.hooks;
      let isSaved = true;
      for (const { user, pod } of await savingPodsOf(users)) {
        const running = {
          ...describe(user, pod),
          hasHook: hookOf(pod, 'before', hooks) !== undefined,
          hasFile: (name: string, claims: ClaimUser['claims']) =>
            hasFileOnClaims(cluster, { ...user, pod, name, claims, helper: subject.helper }, work),
        };
        if (!(await keys.save(running))) isSaved = false;
      }
      return isSaved;
    },
    async splitIn(volumes) {
      if (hookOf(volumes.pod, 'before', subject.hooks)) return undefined;
      return await findSplitDatabase(cluster, { ...volumes, helper: subject.helper, known }, work);
    },
    onCopy(user, method) {
      const { pod } = user.member;
      if (!pod) return;
      copies.set(user.claims.map(keyOf).join(), { ...describe(user, pod), method });
    },
    conclude(measures) {
      const copied = [...copies.values()];
      const isExplained = (pod: Pod) => keys.explainsEmptiness(pod);
      for (const warning of emptyVolumeWarnings(copied, measures, isExplained)) work.warn(warning);
      const empty = copied.flatMap((copy) => absentByMeasure(copy, measures));
      const items = [...empty, ...keys.missing, ...absent, ...unstored];
      // A finding names the cause, so it replaces what the measure says about the same PVC.
      return [...new Map(items.map((item) => [item.what, item])).values()];
    },
  };
}

const maySave = (spec: Pod['spec']) => savingServersOf(spec).length > 0;

/** Several pods may use one PVC. They are listed only in the namespaces with such a server. */
function savingPodFinder({ client }: OpenCluster, objects: readonly KubernetesObject[]) {
  const workloads = objects.filter((object) => maySave(podTemplateOf(object)?.spec));
  const namespaces = new Set(workloads.map(namespaceOf));
  return async (users: readonly ClaimUser[]) => {
    const namespace = namespaceOf(users[0]!.claims[0]!);
    if (!namespaces.has(namespace) && !users.some(({ member }) => maySave(member.pod?.spec)))
      return [];
    const pods = (await listPods(client, namespace)).filter(({ spec }) => maySave(spec));
    return users.flatMap((user) => podsUsing(user.claims, pods).map((pod) => ({ user, pod })));
  };
}

const asCertain = <T extends PodWithDataOutside>(finding: T): T => ({
  ...finding,
  outside: { ...finding.outside, isCertain: true },
});

const serverKey = ({ pod, outside }: PodWithDataOutside) =>
  `${uidOf(pod)}/${outside.server.container.name}`;

/** Looks at the PVCs of each server that its manifests show to be outside them. */
async function lookAtFindings(
  cluster: OpenCluster,
  { objects, helper }: Subject,
  work: OperationContext,
) {
  const notes = new Map<string, LeftOutItem>();
  const absent: LeftOutItem[] = [];
  const looks = new Map<string, 'found'>();
  const seen = new Set<string>();
  for (const user of await databaseUsers(cluster, objects)) {
    const { pod } = user.member;
    if (!pod) continue;
    const found = await readDataOutside(cluster.client, [pod]);
    const findings = found.map(({ outside }) => outside);
    const results = await lookForOwnFiles(cluster, { ...user, pod, findings, helper }, work);
    for (const finding of found) {
      const { outside } = finding;
      const look = results.get(outside);
      if (look === 'found') looks.set(serverKey(finding), look);
      const { backup } = actionsOn({ ...finding, look });
      if (backup === 'none') continue;
      // The PVC has the server's other files, so only the directory itself shows what is missing.
      const isPart = outside.directory.content !== 'files';
      const isSeen = isPart && (await lookInDirectory(cluster, finding, work)) === 'found';
      if (isSeen) seen.add(serverKey(finding));
      const proven = isSeen ? asCertain(finding).outside : outside;
      const items = backup === 'partial' || isSeen ? absentByFinding(proven, user.claims) : [];
      absent.push(...items);
      if (items.length > 0) continue;
      const note = partOf(
        'volumes',
        workloadOfUser(user, pod, objects).workload,
        absenceText(outside),
      );
      notes.set(`${note.what} ${outside.server.container.name}`, note);
    }
  }
  return { notes: [...notes.values()], absent, looks, seen };
}

/** Pods are listed only in the namespaces that have a known database. */
async function databaseUsers({ client }: OpenCluster, objects: readonly KubernetesObject[]) {
  const hasDatabase = (object: KubernetesObject) =>
    serversOfPod(podTemplateOf(object)?.spec ?? {}).length > 0;
  const namespaces = new Set(objects.filter(hasDatabase).map(namespaceOf));
  const claims = objects.filter(isClaim).filter((claim) => namespaces.has(namespaceOf(claim)));
  const users: ClaimUser[] = [];
  for (const near of byNamespace(claims)) {
    const pods = await listPods(client, namespaceOf(near[0]!));
    users.push(...claimUsers(near, { objects, pods }));
  }
  return users;
}
