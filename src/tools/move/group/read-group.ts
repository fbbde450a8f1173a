// Reads a group in one cluster: what it consists of before a move, and its pods during one.
import type { Pod } from '../../../core/api/generated/types.ts';
import { isClaim } from '../../../core/api/meta/group-kind.ts';
import { releaseRecordSelector } from '../../../core/api/meta/helm-release.ts';
import {
  controllerOf,
  isControlledBy,
  isTerminating,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  GROUP_KIND,
  GROUP_LABEL,
  groupNameOf,
  type GroupWorkload,
} from '../../../core/api/ordinal/move-group.ts';
import { hasMovedGate, type MoveRecord } from '../../../core/api/ordinal/move-record.ts';
import { cronJobs, jobs } from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { configMaps, deployments, replicaSets, secrets } from '../../../core/api/resources.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { ListSelection } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import { isTerminal } from '../../../core/workload/plan/pod-state.ts';
import { isHelmRecordOf } from '../../backup/objects/helm-release.ts';
import { subjectObjects } from '../../backup/objects/named-objects.ts';
import { readReleaseObjects, readSetNeighbours } from '../../backup/objects/read-objects.ts';
import type { SetName } from '../../backup/objects/set-name.ts';
import { isBackedUp } from '../../backup/objects/stored-objects.ts';
import { COPIES_FOR_LABEL } from '../plan/claim-users.ts';
import { contentOf, type Content } from '../plan/group/content.ts';
import { claimsOfPodsOf, entryOf, isPodOfAny } from '../plan/group/workloads.ts';
import type { SideView, Workload } from '../plan/view.ts';
import { readSet, readSideView, type MoveCluster } from '../site.ts';

export const isRelease = ({ kind }: SetName) => kind !== 'Deployment';

/** `release/shop` or `deployment/web`. */
export const subjectWordOf = (subject: SetName) =>
  `${isRelease(subject) ? 'release' : 'deployment'}/${subject.name}`;

export function subjectOf(word: string, namespace: string): SetName {
  const [type, name = ''] = word.split('/');
  return { kind: type === 'release' ? 'Helm release' : 'Deployment', namespace, name };
}

export const carrierNameOf = (subject: SetName): SetName => ({
  kind: GROUP_KIND,
  namespace: subject.namespace,
  name: groupNameOf(subjectWordOf(subject)),
});

/** The ConfigMap of a group before it is created. */
export function newCarrier(subject: SetName): AnySet {
  const { kind, namespace, name } = carrierNameOf(subject);
  const metadata = { namespace, name, labels: { [GROUP_LABEL]: 'true' } };
  return { apiVersion: 'v1', kind, metadata } as unknown as AnySet;
}

export const workloadApiOf = ({ client }: MoveCluster, { kind }: Pick<KubernetesObject, 'kind'>) =>
  client.resource((kind === 'CronJob' ? cronJobs : deployments) as ResourceDefinition<Workload>);

async function list<T extends KubernetesObject>(
  { client }: MoveCluster,
  kind: ResourceDefinition<T>,
  selection: ListSelection,
): Promise<readonly T[]> {
  return (await listAll(client.resource(kind), selection).catch(ignoring(isNotFound)))?.items ?? [];
}

export async function readHelmRecords(site: MoveCluster, { namespace, name }: SetName) {
  const selection = { namespace, labelSelector: releaseRecordSelector(name) };
  const lists = await Promise.all([
    list(site, secrets, selection),
    list(site, configMaps, selection),
  ]);
  return (lists.flat() as KubernetesObject[]).filter((record) => isHelmRecordOf(record, name));
}

export interface SubjectContent extends Content {
  /** All that a backup would store. */
  readonly objects: readonly KubernetesObject[];
  readonly carrier: AnySet | undefined;
}

/** Throws OrdinalError `ORD_MOVE_REFUSED` if a part is unreadable, because it would stay behind. */
export async function readContent(site: MoveCluster, subject: SetName): Promise<SubjectContent> {
  const carrier = await readSet(site, carrierNameOf(subject));
  const isAbsent = isRelease(subject) && (await readHelmRecords(site, subject)).length === 0;
  if (isAbsent) return { ...contentOf([], carrier), objects: [], carrier };
  const read = isRelease(subject) ? readReleaseObjects : readSetNeighbours;
  const { objects: all, leftOut, notes } = await read(site.client, subject);
  // An API that is down matters only if the release lacks a kind that it has rendered.
  const missing = leftOut.find(({ subject: part }) => part?.resource ?? notes.length > 0);
  if (missing) {
    const message = `cannot read the ${missing.what} in ${site.name}: ${missing.reason}`;
    const action = 'repair that API, or ask for permission to list them';
    throw new OrdinalError('ORD_MOVE_REFUSED', message, { action });
  }
  // A PVC that is being deleted still has the data of the pods that use it.
  const stored = all.filter(
    (one) => isBackedUp(one) || (isClaim(one) && isTerminating(one) && !controllerOf(one)),
  );
  const objects = subjectObjects(stored, subject);
  return { ...contentOf(objects, carrier), objects, carrier };
}

type Listed = Pick<MoveRecord, 'stopped' | 'shared'> & {
  readonly group?: { readonly workloads: readonly GroupWorkload[] } | undefined;
};

/** Each owner is read before what it creates, so that no pod of a stopped one is overlooked. */
export async function readGroupView(
  site: MoveCluster,
  carrier: AnySet,
  { group, stopped, shared }: Listed,
): Promise<SideView> {
  const entries = group?.workloads ?? [];
  const selection = { namespace: namespaceOf(carrier) };
  const read = async <T extends KubernetesObject>(
    kind: ResourceDefinition<Workload>,
    made: ResourceDefinition<T>,
  ) => {
    if (!entries.some((entry) => entry.kind === kind.kind)) return { owners: [], owned: [] };
    const owners = (await list(site, kind, selection)).filter((one) => entryOf(one, entries));
    const all = await list(site, made, selection);
    return {
      owners,
      owned: all.filter((one) => owners.some((owner) => isControlledBy(one, owner))),
    };
  };
  const [deployed, scheduled] = await Promise.all([
    read(deployments as ResourceDefinition<Workload>, replicaSets),
    read(cronJobs as ResourceDefinition<Workload>, jobs),
  ]);
  const side = await readSideView(site, carrier, stopped, { hasAllPods: true });
  const makers = new Set(
    [...deployed.owned, ...scheduled.owned].map(({ metadata }) => metadata.uid),
  );
  // A pod that is being deleted may have lost its owner already.
  const isLeaving = (pod: Pod) =>
    isTerminating(pod) &&
    !pod.metadata.labels?.[COPIES_FOR_LABEL] &&
    claimsOfPodsOf(pod).some((claim) => shared.includes(claim));
  const workloads = [...deployed.owners, ...scheduled.owners];
  const pods = side.pods
    .filter((pod) => !isTerminal(pod) && !hasMovedGate(pod.spec))
    .filter(
      (pod) => makers.has(controllerOf(pod)?.uid) || isPodOfAny(pod, workloads) || isLeaving(pod),
    );
  const seen = { workloads, replicaSets: deployed.owned, jobs: scheduled.owned, pods };
  return { ...side, budgets: [], group: seen };
}

/** One side of the move that has this record. */
export const readPartView = (site: MoveCluster, set: AnySet, record: MoveRecord) =>
  record.group ? readGroupView(site, set, record) : readSideView(site, set, record.stopped);
