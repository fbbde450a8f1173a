// Finds the databases whose data a copy of their PVCs would lack, before and after that copy.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  keyOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { HelperPodRequirements } from '../../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { podTemplateOf } from '../../../../core/workload/plan/pod-specs.ts';
import type { DataOutside } from '../../../catalog/plan/data/data-outside.ts';
import { serversOfPod } from '../../../catalog/plan/data/servers.ts';
import { lookForOwnFiles } from '../../../stops/find-own-files.ts';
import { actionsOn, type PodWithDataOutside } from '../../../stops/plan/finding-states.ts';
import { readDataOutside } from '../../../stops/read-databases.ts';
import type { LeftOutItem } from '../../format/backup-format.ts';
import type { VolumeMeasure } from '../../format/volume-record.ts';
import { byNamespace, claimUsers, type ClaimUser } from '../../objects/claim-users.ts';
import { knownObjectsOf } from '../../objects/known-objects.ts';
import { listPods } from '../../objects/list-pods.ts';
import type { BackupHooks } from '../hooks/plan-hooks.ts';
import {
  emptyVolumeWarnings,
  mayWriteOnStop,
  workloadOfUser,
  type CopiedUser,
  type CopyMethod,
} from './empty-volumes.ts';
import { absenceText, absentByFinding, absentByMeasure } from './missing-databases.ts';
import { unsavedWritesWarning } from './unsaved-writes.ts';

export interface ExaminedDatabases {
  /** What the backup records about the databases that it lacks, without being partial. */
  readonly notes: readonly LeftOutItem[];
  /** Defined if the pod must not stop, because it would lose this database. */
  lostOnStop(pod: Pod): Promise<DataOutside | undefined>;
  /** Whether a stop may put the first file on the user's PVCs, and is not known to lose data. */
  mayWriteOnStop(user: ClaimUser, pod: Pod): Promise<boolean>;
  /** Call it whenever PVCs are read. */
  onCopy(user: ClaimUser, method: CopyMethod): void;
  /** Warns of empty volumes. Returns an item for each PVC that was seen to lack its database. */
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
  const { objects, hooks } = subject;
  const { notes, absent, looks } = await lookAtFindings(cluster, subject, work);
  for (const { what, reason } of notes) work.warn(`warning: ${what}: ${reason}`);
  const known = knownObjectsOf(objects);
  const copies = new Map<string, CopiedUser>();
  const findingOf = async (pod: Pod) => {
    const findings = (await readDataOutside(cluster.client, [pod]))
      .map((finding) => ({ ...finding, look: looks.get(serverKey(finding)) }))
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
    onCopy(user, method) {
      const { pod } = user.member;
      if (!pod) return;
      const copy = { ...describe(user, pod), method };
      copies.set(user.claims.map(keyOf).join(), copy);
      const warning = method !== 'stopped' && unsavedWritesWarning(pod, { ...copy, hooks });
      if (warning) work.warn(warning);
    },
    conclude(measures) {
      const copied = [...copies.values()];
      for (const warning of emptyVolumeWarnings(copied, measures)) work.warn(warning);
      const items = [...copied.flatMap((copy) => absentByMeasure(copy, measures)), ...absent];
      // A finding names the cause, so it replaces what the measure says about the same PVC.
      return [...new Map(items.map((item) => [item.what, item])).values()];
    },
  };
}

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
      const items = backup === 'partial' ? absentByFinding(outside, user.claims) : [];
      absent.push(...items);
      if (items.length > 0) continue;
      const what = `volumes of ${workloadOfUser(user, pod, objects).title}`;
      notes.set(`${what} ${outside.server.container.name}`, { what, reason: absenceText(outside) });
    }
  }
  return { notes: [...notes.values()], absent, looks };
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
