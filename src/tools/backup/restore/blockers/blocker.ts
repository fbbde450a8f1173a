// Creates and removes the pod that blocks one workload.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { canonicalJson } from '../../../../core/api/meta/canonical-json.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import {
  controllerOf,
  isTerminating,
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
} from '../../../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isConflict,
  isForbidden,
  isNotFound,
  isNotFoundOrConflict,
  StatusError,
} from '../../../../core/api/meta/status-error.ts';
import { blockerSelects } from '../../../../core/api/ordinal/restore-blocker.ts';
import { RESTORING_ANNOTATION } from '../../../../core/api/ordinal/restore-marks.ts';
import { jobs } from '../../../../core/api/other-resources.ts';
import { pods } from '../../../../core/api/resources.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import { pollUntilDefined } from '../../../../core/client/poll.ts';
import { planHelper } from '../../../../core/volume-copy/helper-job.ts';
import { BACKUP_MANAGER, MANAGED_BY } from '../../../../core/volume-copy/leased-job.ts';
import { NodeWait, Unschedulable } from '../../../../core/volume-copy/node-wait.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { withoutPlacement } from '../../../../core/volume-copy/plan/placement.ts';
import { isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { sha256 } from '../../format/backup-format.ts';
import { isPodOf, type ClaimWorkload } from '../../objects/claim-workloads.ts';
import {
  BEFORE_BLOCKER_LABEL,
  blockerPod,
  isBlockerActive,
  occupiesNode,
  RESTORED_BY_ANNOTATION,
  withClaims,
} from '../../plan/blocker-pod.ts';

/**
 * How long a blocker may stay unschedulable. kube-scheduler retries a pod after at most 10 seconds.
 */
const UNSCHEDULABLE_MS_MAX = 25_000;
/** How long to wait for another restore that holds the blocker. It may be writing large volumes. */
const OTHER_MS_MAX = 24 * 3600 * 1000;
const REMOVAL_MS_MAX = 60_000;
/**
 * The controllers whose pods are safe to delete: they recreate the pod, and do not count the
 * deletion as a failure.
 */
const RECREATES_PODS = /^(ReplicaSet|ReplicationController|DaemonSet|StatefulSet|OrdinalSet)$/;

/**
 * Returns the name of a workload's blocker. The name is deterministic, so that a repeated restore
 * finds the blocker of the previous run.
 */
export function blockerNameOf({ object, selector, template }: ClaimWorkload): string {
  const digest = sha256(canonicalJson([selector ?? {}, template.spec?.priorityClassName ?? '']));
  return `ordinal-blocker-${nameOf(object).replaceAll('.', '-').slice(0, 36)}-${digest.slice(0, 8)}`;
}

export interface WantedBlocker {
  readonly workload: ClaimWorkload;
  readonly backup: string;
  /**
   * The Job of a restore that replaces data. While that Job exists, no other restore uses the
   * blocker.
   */
  readonly holder: string | undefined;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
}

/**
 * Resolves when no further pod of the workload can be scheduled. Throws OrdinalError
 * `ORD_HELPER_POD` if the cluster does not accept the blocker.
 */
export async function createBlocker(
  client: Client,
  wanted: WantedBlocker,
  work: OperationContext,
): Promise<Pod> {
  const { workload } = wanted;
  const namespace = namespaceOf(workload.object);
  const name = blockerNameOf(workload);
  const exempted = new Map<string, Pod>();
  const exemptRunning = async (all: readonly Pod[]) => {
    for (const pod of all.filter(
      (candidate) => occupiesNode(candidate) && isPodOf(workload, candidate),
    )) {
      exempted.set(uidOf(pod), pod);
      if (!pod.metadata.labels?.[BEFORE_BLOCKER_LABEL])
        await patchPod(client, pod, { labels: { [BEFORE_BLOCKER_LABEL]: 'true' } });
    }
  };
  const nodeWait = new NodeWait(client, UNSCHEDULABLE_MS_MAX);
  let obstacle: string | undefined;
  let reported: string | undefined;
  const look = async () => {
    const all = await listPods(client, namespace);
    const blocker = all.find((pod) => nameOf(pod) === name);
    if (!blocker)
      throw new OrdinalError('ORD_RESTORE', `pod ${name} was deleted during the restore`);
    if (isBlockerActive(blocker)) return blocker;
    await exemptRunning(all);
    const { status, message = '' } =
      findCondition(blocker.status?.conditions, 'PodScheduled') ?? {};
    if (status !== 'False') return undefined;
    obstacle = message;
    const { isHopeless, news } = await nodeWait.judge({ reason: message });
    if (news && news !== reported) work.warn(`pod ${name} ${news}`);
    reported = news;
    if (!isHopeless) return undefined;
    await removeBlocker(client, blocker);
    throw new Unschedulable(`pod ${name}`, message);
  };
  const { signal } = work;
  try {
    await exemptRunning(await listPods(client, namespace));
    await pollUntilDefined(() => takeBlocker(client, wanted, work), {
      what: `no other restore uses pod ${name}`,
      timeoutMs: work.timeoutMs ?? OTHER_MS_MAX,
      signal,
    });
    const what = `pod ${name} is scheduled`;
    return await pollUntilDefined(look, {
      what,
      reason: () => obstacle,
      timeoutMs: timeoutOf(work),
      signal,
      isEager: true,
    });
  } finally {
    for (const pod of exempted.values())
      await patchPod(client, pod, { labels: { [BEFORE_BLOCKER_LABEL]: null } });
  }
}

/**
 * Creates the blocker or takes over an existing one. Returns undefined if the caller has to try
 * again.
 */
async function takeBlocker(
  client: Client,
  wanted: WantedBlocker,
  work: OperationContext,
): Promise<Pod | undefined> {
  const { workload, holder } = wanted;
  const name = { namespace: namespaceOf(workload.object), name: blockerNameOf(workload) };
  const annotationsOf = (blocker: Pod) => ({
    ...blocker.metadata.annotations,
    ...withClaims(blocker, workload),
    ...wanted.annotations,
    [RESTORING_ANNOTATION]: wanted.backup,
    ...(holder && { [RESTORED_BY_ANNOTATION]: holder }),
  });
  const found = await client.resource(pods).get(name).catch(ignoring(isNotFound));
  if (found && (isTerminal(found) || isTerminating(found))) {
    await removeBlocker(client, found);
    return undefined;
  }
  if (found) {
    if (await isUsedByOtherRestore(client, found, holder)) return undefined;
    const { resourceVersion } = found.metadata;
    return await patchPod(client, found, { resourceVersion, annotations: annotationsOf(found) });
  }
  const blocker = await plannedBlocker(client, workload, work);
  const annotated = {
    ...blocker,
    metadata: { ...blocker.metadata, annotations: annotationsOf(blocker) },
  };
  return await client
    .resource(pods)
    .create(annotated)
    .catch(ignoring(isAlreadyExists))
    .catch((cause: unknown) => {
      if (!(cause instanceof StatusError) || ![400, 403, 422].includes(cause.code)) throw cause;
      throw new OrdinalError('ORD_HELPER_POD', cause.message, { cause });
    });
}

async function plannedBlocker(
  client: Client,
  workload: ClaimWorkload,
  work: OperationContext,
): Promise<Pod> {
  const { object, template, selector = {} } = workload;
  const namespace = namespaceOf(object);
  const member = withoutPlacement({ name: `${object.kind} ${nameOf(object)}`, template });
  // The workload's pods would preempt a blocker that has a lower priority.
  const { priorityClassName } = template.spec ?? {};
  const spec = { containers: [], ...member.template.spec, priorityClassName };
  const request = { namespace, member: { ...member, template: { spec } }, volumes: [] };
  const helper = await planHelper(
    client,
    { ...request, placement: 'near-member', blocks: [selector] },
    work,
  );
  const labels = { [MANAGED_BY]: BACKUP_MANAGER };
  return blockerPod(helper, { namespace, name: blockerNameOf(workload), selector, labels });
}

/** True while the Job of another restore that uses this pod exists. */
export async function isUsedByOtherRestore(client: Client, pod: Pod, own: string | undefined) {
  const name = pod.metadata.annotations?.[RESTORED_BY_ANNOTATION];
  if (name === undefined || name === own) return false;
  const reading = client.resource(jobs).get({ namespace: namespaceOf(pod), name });
  return (await reading.catch(ignoring(isNotFound))) !== undefined;
}

/** Returns undefined if the pod was changed or replaced meanwhile. */
export async function patchPod(client: Client, pod: Pod, metadata: object) {
  const body = { metadata: { uid: uidOf(pod), ...metadata } };
  return await client
    .resource(pods)
    .patch(namespacedName(pod), { type: 'merge', body })
    .catch(ignoring(isNotFoundOrConflict));
}

export async function removeBlocker(client: Client, blocker: Pod): Promise<void> {
  const api = client.resource(pods);
  const deletion = { gracePeriodSeconds: 0, preconditions: { uid: uidOf(blocker) } };
  try {
    await api.delete(namespacedName(blocker), deletion).catch(ignoring(isNotFoundOrConflict));
  } catch (error) {
    if (!isForbidden(error)) throw error;
    // Without permission to delete pods, give the blocker a nonexistent owner, so that the garbage
    // collector deletes it.
    const owner = {
      apiVersion: 'batch/v1',
      kind: 'Job',
      name: nameOf(blocker),
      uid: uidOf(blocker).replace(/^.{8}/, '00000000'),
    };
    await patchPod(client, blocker, { ownerReferences: [owner] });
    const look = async () =>
      (await api.get(namespacedName(blocker)).catch(ignoring(isNotFound))) ? undefined : true;
    await pollUntilDefined(look, {
      timeoutMs: REMOVAL_MS_MAX,
      what: `pod ${nameOf(blocker)} is deleted`,
    });
  }
}

/**
 * Deletes the pods that the blockers have kept pending, so that new ones replace them.
 * kube-scheduler would take up to five minutes to retry the old pods.
 */
export async function replacePendingPods(client: Client, blockers: readonly Pod[]): Promise<void> {
  const isWaiting = (pod: Pod) =>
    !pod.spec?.nodeName &&
    !isTerminating(pod) &&
    RECREATES_PODS.test(controllerOf(pod)?.kind ?? '') &&
    blockers.some((blocker) => blockerSelects(blocker, pod));
  const deleteAll = async (isWanted: (pod: Pod) => boolean) => {
    const changed: string[] = [];
    const all = await listPods(client, namespaceOf(blockers[0] ?? {}));
    for (const pod of all.filter(isWaiting).filter(isWanted)) {
      // The precondition spares a pod that has just been scheduled.
      const preconditions = { uid: uidOf(pod), resourceVersion: pod.metadata.resourceVersion };
      await client
        .resource(pods)
        .delete(namespacedName(pod), { preconditions })
        .catch((error: unknown) => {
          if (isConflict(error)) changed.push(uidOf(pod));
          else if (!isNotFound(error) && !isForbidden(error)) throw error;
        });
    }
    return changed;
  };
  const changed = await deleteAll(() => true);
  if (changed.length > 0) await deleteAll((pod) => changed.includes(uidOf(pod)));
}
