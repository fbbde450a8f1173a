// A Job whose deadline this process keeps extending. If the process is killed, the control plane
// deletes the Job, and with it its pod and every other object that the Job owns.
import type { Job, OwnerReference, PodTemplateSpec } from '../api/generated/types.ts';
import { uidOf } from '../api/meta/object.ts';
import { ignoring, isNotFound } from '../api/meta/status-error.ts';
import { jobs } from '../api/other-resources.ts';
import { monotonicMs, systemClock } from '../base/clock.ts';
import { quotedCommand } from '../base/pure/command.ts';
import { nameSuffix, systemRandom } from '../base/random.ts';
import type { Client } from '../client/client.ts';
import { OUTAGE_MS_MAX } from '../client/outage.ts';
import { pollUntilDefined } from '../client/poll.ts';
import { timeoutOf, type OperationContext } from './operation-context.ts';
import { HelperLost } from './start-again.ts';

export const MANAGED_BY = 'app.kubernetes.io/managed-by';
export const BACKUP_MANAGER = 'ordinal-backup';

/** How long a Job outlives a command that was killed. */
const LEASE_SECONDS = 60;
/**
 * The lease grows with the Job's age, because a long-running Job has more work to lose. At its
 * maximum, the lease outlasts the longest outage that commands wait for.
 */
const LEASE_GROWTH = { shareOfAge: 0.25, secondsMax: LEASE_SECONDS + OUTAGE_MS_MAX / 1000 };
/**
 * Distinguishes our Job from another command's of the same name, if the response to its creation is
 * lost.
 */
const LEASE_ID = 'ordinal.dev/lease-id';
const RENEWAL_MS = 15_000;
const REMOVAL_MS_MAX = 60_000;

export interface LeasedJobRequest {
  readonly namespace: string;
  readonly name: string;
  readonly template: PodTemplateSpec;
  /** 0 for a Job that only owns other objects. Default: 1. */
  readonly parallelism?: number;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly owner?: OwnerReference | undefined;
}

export interface LeasedJob {
  /** Objects with this owner are deleted with the Job. */
  readonly owner: OwnerReference;
  /** By the cluster's clock. */
  readonly createdMs: number;
  /** Resolves when the Job and all that it owns are gone, or warns after a while. */
  remove(): Promise<void>;
}

export const newJobName = () => `${BACKUP_MANAGER}-${nameSuffix(systemRandom)}`;

export async function createLeasedJob(
  client: Client,
  request: LeasedJobRequest,
  work: OperationContext,
): Promise<LeasedJob> {
  const { namespace, name } = request;
  const api = client.resource(jobs);
  const startMs = monotonicMs(systemClock);
  const job = await api.create(jobFor(request));
  const endLease = keepLease({
    startMs,
    async renew(activeDeadlineSeconds, signal) {
      const body = { spec: { activeDeadlineSeconds } };
      await api.patch({ namespace, name }, { type: 'merge', body }, { signal });
    },
    onExpiry: () =>
      work.onHelperLost?.(`the deadline of Job ${namespace}/${name} could not be extended in time`),
  });
  const remove = async () => {
    const preconditions = { uid: uidOf(job) };
    await api.delete({ namespace, name }, { propagationPolicy: 'Foreground', preconditions });
    // `look` never returns a value, so the wait ends when it throws NotFound.
    const look = async () => {
      await api.get({ namespace, name });
    };
    await pollUntilDefined(look, {
      ...removalWait(work),
      what: `Job ${name} is deleted`,
      isEager: true,
    });
  };
  const removeOrWarn = async () => {
    endLease();
    // Only warn if the cleanup fails or is slow. It must not turn completed work into a failure, or
    // hide the error that ended the work.
    await remove()
      .catch(ignoring(isNotFound))
      .catch(() => {
        const left = quotedCommand('kubectl', 'get', 'job,pod,pvc', '-n', namespace);
        work.warn(`Job ${name} has not been deleted yet`, `see ${left}`);
      });
  };
  let removal: Promise<void> | undefined;
  return {
    owner: { apiVersion: 'batch/v1', kind: 'Job', name, uid: uidOf(job), blockOwnerDeletion: true },
    createdMs: Date.parse(job.metadata.creationTimestamp ?? ''),
    remove: () => (removal ??= removeOrWarn()),
  };
}

/**
 * The abort reasons of operations that were interrupted while a kubelet was down. Their cleanup
 * does not wait, because that kubelet's pods cannot be deleted.
 */
export const interruptionsWithoutKubelet = new WeakSet<Error>();

function removalWait(work: OperationContext) {
  const reason = work.signal.reason as Error;
  // Waits longer after an outage: controllers take a while to recover, and this Job's pod must be
  // gone before the next attempt starts.
  if (reason instanceof HelperLost) return { timeoutMs: OUTAGE_MS_MAX, signal: reason.signal };
  if (interruptionsWithoutKubelet.has(reason)) return { timeoutMs: 0 };
  return { timeoutMs: Math.min(timeoutOf(work), REMOVAL_MS_MAX) };
}

interface Lease {
  /**
   * A time no later than the start of the Job, so that this process considers the lease expired
   * before the cluster does.
   */
  readonly startMs: number;
  readonly renew: (seconds: number, signal: AbortSignal) => Promise<void>;
  readonly onExpiry: () => void;
}

function keepLease({ startMs, renew, onExpiry }: Lease): () => void {
  const ageMs = () => monotonicMs(systemClock) - startMs;
  const expireAt = (seconds: number) =>
    systemClock.schedule(Math.max(seconds * 1000 - ageMs(), 0), onExpiry);
  let expiry = expireAt(LEASE_SECONDS);
  let renewal = new AbortController();
  const extend = () => {
    // Abort the previous renewal. If it were still being retried, it could overwrite the new
    // deadline with an earlier one.
    renewal.abort();
    const { signal } = (renewal = new AbortController());
    const age = ageMs() / 1000;
    const grown = Math.min(age * LEASE_GROWTH.shareOfAge, LEASE_GROWTH.secondsMax);
    const seconds = Math.ceil(age + Math.max(grown, LEASE_SECONDS));
    const onRenewed = () => {
      if (signal.aborted) return;
      expiry.cancel();
      expiry = expireAt(seconds);
    };
    // The next renewal makes up for one that fails.
    renew(seconds, signal).then(onRenewed, () => {});
    timer = systemClock.schedule(RENEWAL_MS, extend);
  };
  let timer = systemClock.schedule(Math.max(RENEWAL_MS - ageMs(), 0), extend);
  return () => {
    renewal.abort();
    timer.cancel();
    expiry.cancel();
  };
}

function jobFor(request: LeasedJobRequest): Job {
  const { namespace, name, template, parallelism = 1, labels, owner } = request;
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name,
      namespace,
      labels: { ...labels, [MANAGED_BY]: BACKUP_MANAGER },
      annotations: { [LEASE_ID]: systemRandom.uuid() },
      ...(owner && { ownerReferences: [owner] }),
    },
    spec: {
      activeDeadlineSeconds: LEASE_SECONDS,
      ttlSecondsAfterFinished: 0,
      backoffLimit: 0,
      completions: 1,
      parallelism,
      template: {
        ...template,
        spec: { containers: [], ...template.spec, restartPolicy: 'Never' },
      },
    },
  };
}
