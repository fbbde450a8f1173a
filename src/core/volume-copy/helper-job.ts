// Creates a helper pod, which idles with the volumes mounted so that an ordinal command can exec
// programs in it. The pod belongs to a leased Job (leased-job.ts).
import type { OwnerReference, Pod, PodTemplateSpec } from '../api/generated/types.ts';
import { ignoring, isNotFound } from '../api/meta/status-error.ts';
import { pods } from '../api/resources.ts';
import { errorMessage, OrdinalError } from '../base/errors.ts';
import type { Client } from '../client/client.ts';
import { loadWebSocket } from '../client/connection/open-socket.ts';
import type { ExecOutcome } from '../client/exec.ts';
import { isOrdinalCluster } from '../client/is-ordinal-cluster.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import { poll, pollUntilDefined } from '../client/poll.ts';
import { admitHelper, type HelperAdmissionRequest } from './admission.ts';
import { awaitHelper, CLAIMS_GATE } from './await-start.ts';
import { repeatIfBroken } from './broken-script.ts';
import { HELPER_CONTAINER, HelperShell, type Streams } from './helper-shell.ts';
import { refusalOfJob } from './job-refusal.ts';
import { createLeasedJob, newJobName, type LeasedJob } from './leased-job.ts';
import { dropMemberLabels } from './member-labels.ts';
import type { OperationContext } from './operation-context.ts';
import { DEFAULT_HELPER_IMAGE, type HelperVolume } from './plan/helper-pod.ts';
import { runningLevelOf, runThroughApi } from './selinux-level.ts';

export interface HelperRequest extends Omit<HelperAdmissionRequest, 'name' | 'container'> {
  /** The name of the Job. Default: a generated one. */
  readonly name?: string;
  readonly owner?: OwnerReference;
  /**
   * `image` overrides the operation's image. `defaultImage` is used if neither is set, except on
   * Ordinal's embedded cluster.
   */
  readonly image?: string | undefined;
  readonly defaultImage?: string;
}

/** The helper pod settings that a program other than tar may need. */
export type HelperPodRequirements = Pick<
  HelperRequest,
  'image' | 'defaultImage' | 'memoryLimit' | 'labels' | 'account'
>;

/** Runs shell scripts where volumes are mounted. */
export interface Shell {
  /** Throws BrokenScript if the connection breaks; see `repeatIfBroken`. */
  exec(script: string, streams?: Streams): Promise<ExecOutcome>;
}

export interface Helper extends LeasedJob, Shell {
  /** Call it when the PVCs exist. Resolves when programs can run in the pod. */
  start(): Promise<void>;
  /** Call it when all helpers that run together have started. */
  dropMemberLabels(): Promise<void>;
  /**
   * Starts removing the helper. Resolves once the pod has ended and the scheduler ignores it, which
   * is about a second before the removal is complete.
   */
  end(): Promise<void>;
  /** Ignores the operation's abort signal, for steps that must not stop halfway. */
  readonly uninterruptible: Shell;
}

/**
 * Keeps the helper pod running. A shell in `wait` exits at once on SIGTERM, which `sleep` as PID 1
 * would ignore.
 */
const IDLE = 'trap "exit 0" TERM; while :; do sleep 3600 & wait $!; done';
/**
 * Matches the transient errors in a new namespace, until its default ServiceAccount exists and its
 * quota usage has been computed.
 */
const NOT_READY = /serviceaccount "default" not found|status unknown for quota/;
const NAMESPACE_READY_MS_MAX = 8000;
const END_MS_MAX = 5000;

export const mountPathOf = (index: number) => `/volumes/${index}`;

/** The PVCs, mounted at `mountPathOf(0)` and so on. */
export function mountAll(
  claims: readonly { readonly claim: string; readonly isRaw: boolean }[],
  { readOnly }: { readonly readOnly: boolean },
): HelperVolume[] {
  return claims.map(({ claim, isRaw }, index) => {
    return { name: `volume-${index}`, claim, isRaw, readOnly, path: mountPathOf(index) };
  });
}

/** The pod that the cluster would admit. Creates nothing. Throws OrdinalError `ORD_HELPER_POD`. */
export async function planHelper(
  client: Client,
  request: HelperRequest,
  work: OperationContext,
): Promise<PodTemplateSpec> {
  // On Ordinal's embedded cluster, default to the image `host`, which uses the machine's own
  // programs and needs no registry.
  const { defaultImage = DEFAULT_HELPER_IMAGE } = request;
  const image =
    request.image ?? work.image ?? ((await isOrdinalCluster(client)) ? 'host' : defaultImage);
  const container = { name: HELPER_CONTAINER, image, command: ['sh', '-c', IDLE] };
  const admission = { ...request, name: newJobName(), container };
  let refusal: string | undefined;
  const admit = async () =>
    await admitHelper(client, admission).catch((error: unknown) => {
      refusal = errorMessage(error);
      if (!NOT_READY.test(refusal)) throw error;
      return undefined;
    });
  return await pollUntilDefined(admit, {
    what: `namespace ${request.namespace} accepts pods`,
    reason: () => refusal,
    timeoutMs: NAMESPACE_READY_MS_MAX,
    signal: work.signal,
  });
}

/** Creates the Job after a dry run. The caller must `remove()` it. */
export async function createHelper(
  cluster: OpenCluster,
  request: HelperRequest,
  work: OperationContext,
): Promise<Helper> {
  const { client } = cluster;
  const { namespace, name = newJobName(), member, labels, owner } = request;
  const isBeside = request.placement === 'beside-member';
  const findLevel = isBeside ? () => runningLevelOf(runThroughApi(cluster), member) : undefined;
  const { metadata, spec } = await planHelper(client, { ...request, findLevel }, work);
  const gated = { containers: [], ...spec, schedulingGates: [{ name: CLAIMS_GATE }] };
  const template = { metadata, spec: gated };
  const job = await createLeasedJob(client, { namespace, name, template, labels, owner }, work);
  void loadWebSocket();
  const isRoot = spec?.securityContext?.runAsUser === 0;
  const rootRefusal = isRoot && (await refusalOfJob(client, { namespace, owner: job.owner }, work));
  if (rootRefusal) {
    await job.remove();
    return await createHelper(cluster, { ...request, rootRefusal }, work);
  }
  let pod: Pod | undefined;
  let shell: HelperShell | undefined;
  const shellUntil = (signals: AbortSignal[]): Shell => ({
    exec: (script, streams = {}) => shell!.exec(script, streams, signals),
  });
  return {
    ...job,
    async start() {
      const claims = request.volumes.map(({ claim }) => claim);
      const node = request.placement === 'beside-member' ? member.pod?.spec?.nodeName : undefined;
      const awaited = {
        namespace,
        job: job.owner,
        container: HELPER_CONTAINER,
        member: member.name,
      };
      pod = await awaitHelper(client, { ...awaited, claims, node }, work);
      shell = new HelperShell(cluster, pod, work);
    },
    async dropMemberLabels() {
      if (pod) await dropMemberLabels(client, pod, request);
    },
    async end() {
      void job.remove();
      const own = { namespace, name: pod?.metadata.name ?? '' };
      const hasEnded = async () => {
        const live = await client.resource(pods).get(own).catch(ignoring(isNotFound));
        return !live || ['Succeeded', 'Failed'].includes(live.status?.phase ?? '');
      };
      // `remove` warns of whatever goes wrong.
      await poll(hasEnded, Boolean, { timeoutMs: END_MS_MAX, isEager: true }).catch(() => {});
    },
    ...shellUntil([work.signal]),
    uninterruptible: shellUntil([]),
  };
}

/** Starts a helper, passes it to `use`, and removes it whatever happens. */
export async function withHelper<T>(
  cluster: OpenCluster,
  { request, work }: { readonly request: HelperRequest; readonly work: OperationContext },
  use: (helper: Helper) => Promise<T>,
): Promise<T> {
  const helper = await createHelper(cluster, request, work);
  try {
    await helper.start();
    return await use(helper);
  } finally {
    await helper.remove();
  }
}

/** The standard output of a script that may run more than once. Throws as `outputOrThrow`. */
export async function outputOf(shell: Shell, script: string): Promise<string> {
  return outputOrThrow(await repeatIfBroken(() => shell.exec(script)));
}

/** Returns the standard output. Throws OrdinalError `ORD_VOLUME_DATA` if the script has failed. */
export function outputOrThrow({ exitCode, stdout, stderr }: ExecOutcome): string {
  if (exitCode === 0) return stdout.toString();
  const message = stderr.toString().trim().slice(0, 2000) || `exit code ${exitCode}`;
  throw new OrdinalError('ORD_VOLUME_DATA', message);
}
