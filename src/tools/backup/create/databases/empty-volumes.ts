// What a backup does and says if the PVCs of a pod have no file. Pure.
import { namedPodTemplatesOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import {
  titleOf,
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { append } from '../../../../core/base/pure/lists.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import {
  ACCEPT_DATA_OUTSIDE,
  acceptsDataOutside,
  dataOutsidePvc,
} from '../../../catalog/plan/data/data-outside.ts';
import { mustHaveFiles, savesOnPvc, savesOnStop } from '../../../catalog/plan/data/persistence.ts';
import { serversIn } from '../../../catalog/plan/data/servers.ts';
import {
  mountedClaimsOf,
  podWorkloadOf,
  type KnownObjects,
} from '../../../catalog/plan/data/workload.ts';
import { excludedPaths } from '../../format/exclusions.ts';
import type { VolumeMeasure } from '../../format/volume-record.ts';
import type { ClaimUser } from '../../objects/claim-users.ts';
import { writesTo } from '../plan/stopping.ts';

/** `empty`: the pod kept running, because a look found no file before and after the copy. */
export type CopyMethod = 'running' | 'stopped' | 'empty';

export interface PodWithClaims {
  readonly pod: Pod;
  readonly claims: readonly PersistentVolumeClaim[];
  /** The pod's workload, such as `StatefulSet shop/db`. */
  readonly title: string;
  /** The workload accepts the finding `data-not-on-pvc`. */
  readonly isAccepted: boolean;
  readonly known: KnownObjects;
}

export interface CopiedUser extends PodWithClaims {
  readonly method: CopyMethod;
}

export function workloadOfUser(
  { set, member }: ClaimUser,
  pod: Pod,
  objects: readonly KubernetesObject[],
) {
  const isOwner = (object: KubernetesObject) =>
    namespaceOf(object) === namespaceOf(pod) && namedPodTemplatesOf(object)[0]?.[0] === member.name;
  const workload: KubernetesObject = set ?? objects.find(isOwner) ?? pod;
  return { workload, title: titleOf(workload), isAccepted: acceptsDataOutside(workload) };
}

export const databaseServersOf = ({ pod, known }: PodWithClaims) =>
  serversIn(podWorkloadOf(pod), known);

/** A server that always writes files has them elsewhere if the PVCs are empty. */
const hasWritingServer = (user: PodWithClaims) =>
  databaseServersOf(user).some(
    (server) => server.database.files?.alwaysWrites ?? mustHaveFiles(server) === 'certainly',
  );

/** The servers on these PVCs that may have data without a file. */
function lateWritersOf(user: PodWithClaims) {
  const names = user.claims.map(nameOf);
  return databaseServersOf(user).filter(
    (server) => savesOnStop(server) && mountedClaimsOf(server).some((name) => names.includes(name)),
  );
}

/** Whether a pod whose PVCs have no file may write the first one when it stops. */
export function mayWriteOnStop(user: PodWithClaims): boolean {
  if (hasWritingServer(user)) return false;
  if (lateWritersOf(user).some(savesOnPvc)) return true;
  return user.isAccepted && writesTo(user.claims, user.pod);
}

/** A count of zero says nothing about the excluded paths, which only the look sees. */
export function isSeenEmpty(
  claim: PersistentVolumeClaim,
  { method }: CopiedUser,
  measures: ReadonlyMap<string, VolumeMeasure>,
): boolean {
  const measure = measures.get(keyOf(claim));
  if (!measure) return false;
  return method === 'empty' || (measure.files === 0 && excludedPaths(claim).length === 0);
}

/** One warning for each workload that has a running pod whose PVCs are all empty. */
export function emptyVolumeWarnings(
  copies: readonly CopiedUser[],
  measures: ReadonlyMap<string, VolumeMeasure>,
  isExplained: (pod: Pod) => boolean,
): string[] {
  const byWorkload = new Map<string, CopiedUser[]>();
  for (const copy of copies) {
    const isRunning = copy.pod.status?.containerStatuses?.some(({ state }) => state?.running);
    const isEmpty = copy.claims.every((claim) => isSeenEmpty(claim, copy, measures));
    if (!isRunning || !isEmpty || copy.isAccepted) continue;
    // A Redis without keys has no file, and one that has not saved is reported for that.
    if (isExplained(copy.pod) && !hasServerOutside(copy)) continue;
    append(byWorkload, copy.title, copy);
  }
  return [...byWorkload].map(([title, users]) => warningOf(title, users));
}

const hasServerOutside = (user: PodWithClaims) =>
  hasWritingServer(user) || databaseServersOf(user).some((server) => dataOutsidePvc(server));

function warningOf(title: string, users: readonly CopiedUser[]): string {
  const names = users.flatMap(({ claims }) => claims.map(nameOf)).toSorted();
  const claims = `${names.length > 1 ? 'PVCs' : 'PVC'} ${abbreviatedList(names)}`;
  const text = `warning: ${claims} of ${title} ${names.length > 1 ? 'are' : 'is'} empty, so the data may be elsewhere, such as in the container, where no backup has it`;
  const notStopped = users.find(({ method }) => method === 'empty');
  if (!notStopped) return text;
  const kept = `${text}. A pod with empty PVCs is not stopped`;
  const [unplaced] = hasWritingServer(notStopped) ? [] : lateWritersOf(notStopped);
  if (unplaced && !savesOnPvc(unplaced))
    return `${kept}. See where ${unplaced.database.name} writes, with the query \`CONFIG GET dir\`. If that is on the PVC, name it with --dir. Otherwise take a dump, and then mount the PVC there`;
  if (!mayWriteOnStop({ ...notStopped, isAccepted: true }) || hasServerOutside(notStopped))
    return kept;
  return `${kept}. If the program writes its files only when it stops, have it stopped with the annotation ${ACCEPT_DATA_OUTSIDE} on ${title}, whose value is your reason`;
}
