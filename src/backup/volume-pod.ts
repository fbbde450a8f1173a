// A short-lived pod that has volumes mounted, for programs that read or fill them. It belongs to a
// Job whose deadline we put off while we live: if this command is killed, the control plane
// removes the Job, and with it the pod and whatever else the Job owns.
import type { Job, OwnerReference, Pod, PodSpec } from '../api/generated/types.ts';
import { jobs } from '../api/other-resources.ts';
import { pods } from '../api/resources.ts';
import { nameOf, uidOf } from '../api/meta/object.ts';
import { isNotFound } from '../api/meta/status-error.ts';
import { systemClock } from '../base/clock.ts';
import { errorMessage, OrdinalError } from '../base/errors.ts';
import { nameSuffix, systemRandom } from '../base/random.ts';
import { execInPod, type ExecCommand } from '../client/exec.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import { BACKUP_MANAGER, MANAGED_BY } from './kept-objects.ts';
import { untilSeen } from './until-seen.ts';
import type { Work } from './work.ts';

export interface VolumePodOptions extends Work {
  readonly namespace: string;
  /**
   * Mounted at `/volumes/0` and so on. They may be made after the pod, with its owner, and be named
   * after its job.
   */
  readonly claims: readonly string[] | ((job: string) => string[]);
  /** Is it a raw volume? Then it is a device at that path. */
  readonly isRaw: (index: number) => boolean;
  readonly readOnly: boolean;
  /** Default: the programs of the machine. */
  readonly image?: string;
  /** Of the job and its pod, to find them again. */
  readonly labels?: Readonly<Record<string, string>>;
  /** More for the pod, such as where it runs. */
  readonly spec?: Partial<PodSpec>;
}

export interface VolumePod {
  /** What it has will be removed with the pod. */
  readonly owner: OwnerReference;
  readonly claims: readonly string[];
  /** By the cluster's clock. */
  readonly createdMs: number;
  /** To be called when the claims are made. Resolves when programs can run in it. */
  started(): Promise<void>;
  /** Runs a shell script. Throws OrdinalError `ORD_VOLUME_DATA` with its complaint if it fails. */
  run(script: string, streams?: Pick<ExecCommand, 'stdin' | 'onStdout'>): Promise<string>;
  /** Resolves when it is gone, and all that it owned; or says after a while that it is not. */
  remove(): Promise<void>;
}

/** So long a pod outlives a command that was killed. */
const LEASE_SECONDS = 60;
const RENEWAL_MS = 15_000;
const START_MS_MAX = 300_000;
const REMOVAL_MS_MAX = 60_000;

export async function createVolumePod(
  { client, connection }: OpenCluster,
  { namespace, signal, warn, ...options }: VolumePodOptions,
): Promise<VolumePod> {
  const name = `${BACKUP_MANAGER}-${nameSuffix(systemRandom)}`;
  const claims = typeof options.claims === 'function' ? options.claims(name) : options.claims;
  const job = await client.resource(jobs).create(jobFor({ ...options, name, namespace, claims }));
  const place = { namespace, name };
  const endLease = keepLease(async (activeDeadlineSeconds) => {
    const body = { spec: { activeDeadlineSeconds } };
    await client.resource(jobs).patch(place, { type: 'merge', body });
  });
  let pod = '';
  return {
    claims,
    createdMs: Date.parse(job.metadata.creationTimestamp ?? ''),
    owner: {
      apiVersion: 'batch/v1',
      kind: 'Job',
      name,
      uid: uidOf(job),
      blockOwnerDeletion: true,
    },
    async started() {
      pod = await startPod(client, { ...place, signal });
    },
    async run(script, streams) {
      const command = ['sh', '-c', script];
      const call = { namespace, pod, command, signal, ...streams };
      const { exitCode, stdout, stderr } = await execInPod(connection, call).catch(
        (error: unknown) => {
          signal.throwIfAborted();
          if (error instanceof OrdinalError) throw error;
          throw failure(`pod ${namespace}/${pod}: ${errorMessage(error)}`, error);
        },
      );
      if (exitCode === 0) return stdout.toString();
      throw failure(stderr.toString().trim().slice(0, 2000) || `exit code ${exitCode}`);
    },
    async remove() {
      endLease();
      await client
        .resource(jobs)
        .delete(place, { propagationPolicy: 'Foreground' })
        .catch(ignoreMissing);
      const isGone = async () => {
        const found = await client.resource(jobs).get(place).catch(ignoreMissing);
        return found === undefined ? true : undefined;
      };
      // The data are in place; a driver that keeps its snapshot must not take them back.
      await untilSeen(isGone, { timeoutMs: REMOVAL_MS_MAX, what: 'it is gone' }).catch(() => {
        const left = `kubectl get job,pvc,volumesnapshot -n ${namespace}`;
        warn(`job ${name} is still being deleted; see ${left}`);
      });
    },
  };
}

/** Lets the pod of a job go, and waits until it runs; its name. */
async function startPod(
  client: OpenCluster['client'],
  { namespace, name, signal }: { namespace: string; name: string; signal: AbortSignal },
): Promise<string> {
  const labelSelector = `batch.kubernetes.io/job-name=${name}`;
  const waiting = { signal, timeoutMs: START_MS_MAX };
  const look = async () =>
    (await client.resource(pods).list({ namespace, labelSelector })).items[0];
  const made = await untilSeen(look, { ...waiting, what: `job ${namespace}/${name} has a pod` });
  const pod = nameOf(made);
  const patch = { type: 'merge', body: { spec: { schedulingGates: null } } } as const;
  await client.resource(pods).patch({ namespace, name: pod }, patch);
  const begun = async () => {
    const seen = await look();
    return seen && (isOver(seen) || seen.status?.phase === 'Running') ? seen : undefined;
  };
  const running = await untilSeen(begun, { ...waiting, what: `pod ${namespace}/${pod} runs` });
  if (isOver(running)) throw failure(`pod ${pod} has ended: ${reasonOf(running)}`);
  return pod;
}

function keepLease(renew: (seconds: number) => Promise<void>): () => void {
  const startMs = systemClock.now();
  const next = () =>
    systemClock.schedule(RENEWAL_MS, () => {
      const seconds = Math.ceil((systemClock.now() - startMs) / 1000) + LEASE_SECONDS;
      // One that failed is made up for by the next.
      renew(seconds).catch(() => {});
      timer = next();
    });
  let timer = next();
  return () => timer.cancel();
}

function jobFor({
  name,
  namespace,
  claims,
  isRaw,
  readOnly,
  image = 'host',
  labels,
  spec,
}: Omit<VolumePodOptions, 'claims' | keyof Work> & {
  name: string;
  claims: readonly string[];
}): Job {
  const volumes = claims.map((claimName, index) => ({
    name: `volume-${index}`,
    persistentVolumeClaim: { claimName, readOnly },
  }));
  const container = {
    name: 'volumes',
    image,
    // Ends at once with its pod: a shell that waits for a signal does, the first process does not.
    command: ['sh', '-c', 'trap "exit 0" TERM; while :; do sleep 3600 & wait $!; done'],
    volumeMounts: volumes.flatMap(({ name: volume }, index) =>
      isRaw(index) ? [] : [{ name: volume, mountPath: `/volumes/${index}`, readOnly }],
    ),
    volumeDevices: volumes.flatMap(({ name: volume }, index) =>
      isRaw(index) ? [{ name: volume, devicePath: `/volumes/${index}` }] : [],
    ),
  };
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name, namespace, labels: { ...labels, [MANAGED_BY]: BACKUP_MANAGER } },
    spec: {
      activeDeadlineSeconds: LEASE_SECONDS,
      ttlSecondsAfterFinished: 0,
      backoffLimit: 0,
      template: {
        ...(labels ? { metadata: { labels: { ...labels } } } : {}),
        spec: {
          ...spec,
          // Until all claims are made.
          schedulingGates: [{ name: 'ordinal.dev/claims' }],
          restartPolicy: 'Never',
          terminationGracePeriodSeconds: 1,
          automountServiceAccountToken: false,
          containers: [container],
          volumes,
        },
      },
    },
  };
}

const isOver = ({ status }: Pod) => status?.phase === 'Failed' || status?.phase === 'Succeeded';

function reasonOf({ status }: Pod): string {
  const state = status?.containerStatuses?.[0]?.state?.terminated;
  return status?.message ?? state?.message ?? status?.reason ?? state?.reason ?? 'unknown';
}

function failure(message: string, cause?: unknown): OrdinalError {
  return new OrdinalError('ORD_VOLUME_DATA', message, { cause });
}

function ignoreMissing(error: unknown): undefined {
  if (!isNotFound(error)) throw error;
}
