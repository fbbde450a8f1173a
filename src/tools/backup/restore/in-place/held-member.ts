// Keeps a member of a set away from its volumes. Its pod is deleted, and a finalizer keeps the
// object. While the name is taken no controller starts the member again, even if this command is
// killed. A member that is offline has no pod, so it gets a placeholder that never runs.
import type { Pod, PodSpec } from '../../../../core/api/generated/types.ts';
import { isTerminating, uidOf } from '../../../../core/api/meta/object.ts';
import { ignoring, isAlreadyExists, isNotFound } from '../../../../core/api/meta/status-error.ts';
import { RESTORE_FINALIZER } from '../../../../core/api/ordinal/restore-finalizer.ts';
import { RESTORING_ANNOTATION } from '../../../../core/api/ordinal/restore-marks.ts';
import { pods } from '../../../../core/api/resources.ts';
import type { Client, ObjectName } from '../../../../core/client/client.ts';
import { pollUntilDefined } from '../../../../core/client/poll.ts';
import { BACKUP_MANAGER, MANAGED_BY } from '../../../../core/volume-copy/leased-job.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { deleteSparePod, type StopGate } from '../../../stops/stop-gate.ts';
import { RESTORED_BY_ANNOTATION, PROTECTED_CLAIMS_ANNOTATION } from '../../plan/blocker-pod.ts';
import { FILLED_FROM_ANNOTATION, RESTORE_RECORD } from '../../plan/restore-record.ts';
import { isUsedByOtherRestore, patchPod } from '../blockers/blocker.ts';

const OTHER_MS_MAX = 24 * 3600 * 1000;
const WRITE_MS_MAX = 60_000;

export interface StoppedMemberHold {
  /** Resolves when nothing of the member runs any more. */
  stop(work: OperationContext): Promise<Pod>;
  /** The pods that `stop` has stopped, with their final status. */
  readonly stopped: readonly Pod[];
  /**
   * Records that the volumes are being filled from the backup `from`. From then on, the member
   * stays down until `release` is called.
   */
  fill(from: string): Promise<void>;
  /** Lets the member start again. */
  release(): Promise<void>;
}

export interface MemberHoldOwner {
  /** The name of the Job that owns the helper pods which fill the volumes. */
  readonly job: string;
  readonly backup: string;
  readonly gate: StopGate;
  readonly annotations: Readonly<Record<string, string>>;
  /** A pod that the namespace admits, for a member that has none. */
  readonly placeholderSpec: () => Promise<PodSpec | undefined>;
}

export function holdMemberStopped(
  client: Client,
  name: ObjectName,
  holder: MemberHoldOwner,
): StoppedMemberHold {
  const { job } = holder;
  const api = client.resource(pods);
  const get = async () => await api.get(name).catch(ignoring(isNotFound));
  const write = (pod: Pod, changed: object) => writeUnlessChanged(client, pod, changed);
  const stopped: Pod[] = [];
  return {
    stopped,
    async stop(work) {
      const { signal } = work;
      const take = async () => {
        const pod = await get();
        if (!pod)
          return await api.create(await placeholder(name, holder)).catch(ignoring(isAlreadyExists));
        if (!(await isFree(client, pod, job))) return undefined;
        const finalizers = [...new Set([...(pod.metadata.finalizers ?? []), RESTORE_FINALIZER])];
        return await write(pod, { finalizers, annotations: marksOf(holder) });
      };
      const what = `pod ${name.name} can be stopped`;
      const pod = await pollUntilDefined(take, {
        signal,
        timeoutMs: work.timeoutMs ?? OTHER_MS_MAX,
        what,
      });
      if (!isTerminating(pod)) await holder.gate.delete(pod);
      const isOut = async () => {
        const seen = await get();
        return seen && uidOf(seen) === uidOf(pod) && hasStopped(seen) ? seen : undefined;
      };
      const graceMs = (pod.spec?.terminationGracePeriodSeconds ?? 0) * 1000;
      const timeoutMs = work.timeoutMs ?? timeoutOf(work) + graceMs;
      const out = await pollUntilDefined(isOut, {
        signal,
        timeoutMs,
        what: `pod ${name.name} has stopped`,
      });
      stopped.push(out);
      return out;
    },
    async fill(from) {
      const mark = async () => {
        const pod = await get();
        if (!pod || heldBy(pod) !== job)
          throw new Error(`pod ${name.name} is no longer held by this restore`);
        return await write(pod, { annotations: { [FILLED_FROM_ANNOTATION]: from } });
      };
      await pollUntilDefined(mark, { timeoutMs: WRITE_MS_MAX, what: `pod ${name.name} is marked` });
    },
    release: () => releaseMember(client, name, job),
  };
}

/** Returns undefined if the pod was changed or deleted meanwhile. */
const writeUnlessChanged = (client: Client, pod: Pod, changed: object) =>
  patchPod(client, pod, { resourceVersion: pod.metadata.resourceVersion, ...changed });

/** Lets the member start again, if this Job holds it. */
export async function releaseMember(client: Client, name: ObjectName, job: string): Promise<void> {
  const api = client.resource(pods);
  const free = async () => {
    const pod = await api.get(name).catch(ignoring(isNotFound));
    if (!pod || heldBy(pod) !== job) return true;
    if (!isTerminating(pod) && pod.spec?.schedulingGates?.[0]?.name === RESTORE_FINALIZER) {
      // A placeholder pod has to be deleted, or it would occupy the member's name forever.
      await deleteSparePod(client, pod);
      return undefined;
    }
    const finalizers = (pod.metadata.finalizers ?? []).filter(
      (finalizer) => finalizer !== RESTORE_FINALIZER,
    );
    const marks = [
      RESTORED_BY_ANNOTATION,
      RESTORING_ANNOTATION,
      FILLED_FROM_ANNOTATION,
      RESTORE_RECORD,
      PROTECTED_CLAIMS_ANNOTATION,
    ];
    const annotations = Object.fromEntries(marks.map((key) => [key, null]));
    return (await writeUnlessChanged(client, pod, { finalizers, annotations })) && true;
  };
  await pollUntilDefined(free, { timeoutMs: WRITE_MS_MAX, what: `pod ${name.name} is released` });
}

const marksOf = ({ job, backup, annotations }: MemberHoldOwner) => ({
  ...annotations,
  [RESTORED_BY_ANNOTATION]: job,
  [RESTORING_ANNOTATION]: backup,
});

/** A pod that reserves a member's name, and is never scheduled. */
async function placeholder({ namespace, name }: ObjectName, holder: MemberHoldOwner): Promise<Pod> {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      ...(namespace === undefined ? {} : { namespace }),
      name,
      labels: { [MANAGED_BY]: BACKUP_MANAGER },
      annotations: marksOf(holder),
      finalizers: [RESTORE_FINALIZER],
    },
    spec: {
      containers: [],
      ...(await holder.placeholderSpec()),
      schedulingGates: [{ name: RESTORE_FINALIZER }],
    },
  };
}

const heldBy = ({ metadata }: Pod) => metadata.annotations?.[RESTORED_BY_ANNOTATION];

/**
 * True if this Job can hold the pod. A finalizer cannot be added to a terminating pod, so the
 * restore waits for its successor.
 */
async function isFree(client: Client, pod: Pod, job: string): Promise<boolean> {
  const { finalizers = [] } = pod.metadata;
  if (isTerminating(pod) && !finalizers.includes(RESTORE_FINALIZER)) return false;
  return !(await isUsedByOtherRestore(client, pod, job));
}

/**
 * True if none of the pod's containers runs. The kubelet confirms this by deleting the pod with a
 * grace period of 0.
 */
function hasStopped(pod: Pod): boolean {
  if (!pod.spec?.nodeName) return true;
  return pod.metadata.deletionGracePeriodSeconds === 0 && isTerminal(pod);
}
