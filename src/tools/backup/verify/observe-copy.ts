// Waits for the copy, runs the user's command in it, and gathers what the verdict needs.
import { podReferences } from '../../../core/api/core/pod/pod-references.ts';
import type { ConfigMap, Pod, Service } from '../../../core/api/generated/types.ts';
import {
  titleOf,
  controllerOf,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../core/api/meta/status-error.ts';
import { events, services } from '../../../core/api/resources.ts';
import { sleep, systemClock } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import { listPods } from '../../../core/client/list-pods.ts';
import { execIn, type OpenCluster } from '../../../core/client/open-cluster.ts';
import { timeoutOf, type OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { containerStatusesOf } from '../../../core/workload/plan/working-pods.ts';
import { stepsFor } from '../../databases/databases.ts';
import { NO_SERVER_FOUND, STILL_RECOVERING } from '../../databases/recovery-wait.ts';
import { liveSet } from '../../members/live-set.ts';
import { hasRecordedRevision } from '../objects/member-revisions.ts';
import { notesOtherRevisions } from '../objects/rollouts.ts';
import type { SetName } from '../objects/set-name.ts';
import type { ReadBackup } from '../read/read-backup.ts';
import { awaitWorkloads, belongsTo } from '../restore/in-place/await-members.ts';
import { containerWithData } from './plan/server-crash.ts';
import type { MemberResult, Observation } from './plan/verdict.ts';
import type { VerificationScope } from './verification-scope.ts';

const OUTPUT_CHARACTERS_MAX = 4000;
/**
 * How long to wait for pod statuses after a recovery or the user's command. If that has crashed a
 * server, the kubelet takes a few seconds to report it.
 */
const STATUS_DELAY_MS = 5000;
/** The cause of a crash may precede a long stack trace. */
const LOG_LIMITS = { tailLines: '200', limitBytes: `${2 ** 20}` };
/** A node that is lost does not answer. */
const LOG_MS_MAX = 10_000;
const TIMED_OUT = 'timed out';

export interface RestoredCopy extends VerificationScope {
  readonly backup: ReadBackup;
  readonly original: SetName;
  readonly namespace: string;
  readonly run?: string | undefined;
  readonly onMember?: ((result: MemberResult) => void) | undefined;
  /** Receives a clause that says what the result does not cover. */
  readonly onCaveat: (clause: string) => void;
}

export async function observeCopy(
  cluster: OpenCluster,
  copy: RestoredCopy,
  work: OperationContext,
): Promise<Observation> {
  const { original, namespace, workloads, checked, run } = copy;
  let obstacle: string | undefined;
  const awaited = { subject: { ...original, namespace }, workloads };
  const working = await awaitWorkloads(cluster, awaited, work).catch((error: unknown) => {
    if (!(error instanceof OrdinalError) || error.code !== 'ORD_TIMEOUT') throw error;
    obstacle = error.message;
    return [];
  });
  const recoveries = await awaitRecoveries(cluster, { ...copy, pods: working }, work);
  obstacle ??= recoveries.find(({ doubt }) => doubt)?.doubt;
  const members: MemberResult[] = [];
  for (const pod of obstacle ? [] : working) {
    const isChecked = run !== undefined && checked.some((object) => belongsTo(object, pod));
    const container = containerWithData(pod)?.name ?? '';
    const outcome = isChecked
      ? await runIn(cluster, { pod, container, command: run }, work)
      : { output: '' };
    members.push({ member: nameOf(pod), ...outcome });
    copy.onMember?.(members.at(-1)!);
  }
  if (recoveries.length > 0 || (run !== undefined && !obstacle))
    await sleep(systemClock, STATUS_DELAY_MS, work.signal);
  const seen = await lookAt(cluster.client, copy);
  work.signal.throwIfAborted();
  return { ...seen, obstacle, working, members };
}

/** Returns an item for each server that was recovering. A doubt says that it never finished. */
export async function awaitRecoveries(
  cluster: OpenCluster,
  { pods, onCaveat }: Pick<RestoredCopy, 'onCaveat'> & { readonly pods: readonly Pod[] },
  work: OperationContext,
) {
  const waits = pods.flatMap((pod) =>
    stepsFor('recoveryWaits')
      .flatMap((waitsOf) => waitsOf(pod))
      .map((wait) => ({ pod, ...wait })),
  );
  const recoveries: { doubt: string | undefined }[] = [];
  for (const wait of waits) {
    const server = `${wait.database} in ${nameOf(wait.pod)}`;
    let isRecovering = false;
    const onOutput = (output: string) => {
      if (isRecovering || !output.includes(STILL_RECOVERING)) return;
      isRecovering = true;
      work.warn(`waiting, because ${server} has not started yet, or is still recovering`);
    };
    const { failure, output } = await runIn(cluster, { ...wait, onOutput }, work);
    if (!isRecovering) {
      const cause = output.includes(NO_SERVER_FOUND) ? wait.whyUnseen : failure;
      if (cause) onCaveat(`it was not checked that ${server} has recovered: ${cause}`);
      continue;
    }
    // The wait also ends with the container, whose own exit the verdict reports.
    const when = failure === TIMED_OUT ? 'within --timeout' : 'when it was last seen';
    recoveries.push({ doubt: failure && `${server} had not finished its recovery ${when}` });
    if (failure) break;
  }
  return recoveries;
}

interface CommandInPod {
  readonly pod: Pod;
  readonly container: string;
  readonly command: string;
  /** Receives the end of the output, whenever it grows. */
  readonly onOutput?: (output: string) => void;
}

async function runIn(
  cluster: OpenCluster,
  { pod, container, command, onOutput }: CommandInPod,
  work: OperationContext,
) {
  const target = { namespace: namespaceOf(pod), pod: nameOf(pod), container };
  const deadline = AbortSignal.timeout(timeoutOf(work));
  const signal = AbortSignal.any([work.signal, deadline]);
  let output = '';
  const keep = (piece: Buffer) => {
    output = (output + piece.toString()).slice(-OUTPUT_CHARACTERS_MAX);
    onOutput?.(output);
  };
  const onStdout = (piece: Buffer) => Promise.resolve(keep(piece));
  try {
    const call = { ...target, command: ['sh', '-c', command], onStdout, signal };
    const { exitCode, stderr } = await execIn(cluster, call);
    keep(stderr);
    return { exitCode, failure: exitCode === 0 ? undefined : `exit code ${exitCode}`, output };
  } catch (error) {
    work.signal.throwIfAborted();
    return { failure: deadline.aborted ? TIMED_OUT : errorMessage(error), output };
  }
}

async function lookAt(client: Client, copy: RestoredCopy) {
  const { original, namespace, workloads, wanted } = copy;
  const objects = wanted.map(({ object }) => object);
  const all = await listPods(client, namespace);
  const nowMs = systemClock.now();
  const [recorded, near, originals] = await Promise.all([
    client.resource(events).list({ namespace }).catch(ignoring(isNotFoundOrForbidden)),
    client
      .resource(services)
      .list({ namespace: original.namespace })
      .catch(ignoring(isNotFoundOrForbidden)),
    listPods(client, original.namespace).catch(ignoring(isNotFoundOrForbidden)),
  ]);
  const describe = async (pod: Pod, workload: KubernetesObject) => ({
    pod,
    logs: await logsOf(client, pod),
    events: recorded?.items
      .filter(({ involvedObject }) => involvedObject.uid === uidOf(pod))
      .map(({ message = '' }) => message),
    settings: settingsOf(pod, objects),
    lacksOperator: !original.custom && !!controllerOf(workload),
    mayHaveOtherRevision: await mayHaveOtherRevision(client, { pod, workload }, copy),
  });
  const pods = workloads.flatMap((workload) =>
    all.filter((pod) => belongsTo(workload, pod)).map((pod) => describe(pod, workload)),
  );
  const copied = objects.filter(({ kind }) => kind === 'Service') as Service[];
  return {
    pods: await Promise.all(pods),
    claims: wanted.filter(({ volume }) => volume).map(({ object }) => nameOf(object)),
    services: [...copied, ...(near?.items ?? [])],
    originals,
    nowMs,
  };
}

async function mayHaveOtherRevision(
  client: Client,
  { pod, workload }: { readonly pod: Pod; readonly workload: KubernetesObject },
  { wanted, backup }: RestoredCopy,
): Promise<boolean> {
  const {
    original = workload,
    earlier,
    memberRevisions,
  } = wanted.find(({ object }) => titleOf(object) === titleOf(workload)) ?? {};
  if (!memberRevisions) return !!earlier || notesOtherRevisions(backup.info, original);
  const live = await liveSet(client, workload);
  return !live || !hasRecordedRevision(pod, live, memberRevisions);
}

function settingsOf(pod: Pod, objects: readonly KubernetesObject[]): string[] {
  const { configMaps, secrets } = podReferences(pod);
  const valuesOf = (kind: string, names: ReadonlySet<string>) =>
    objects
      .filter((object) => object.kind === kind && names.has(nameOf(object)))
      .flatMap((object) => Object.values((object as ConfigMap).data ?? {}));
  const decoded = valuesOf('Secret', secrets).map((value) =>
    Buffer.from(value, 'base64').toString(),
  );
  return [...valuesOf('ConfigMap', configMaps), ...decoded];
}

/**
 * Reads the end of each container's log. For a container that has exited, it reads the log of the
 * run that exited.
 */
async function logsOf(client: Client, pod: Pod): Promise<Record<string, string>> {
  const path = `/api/v1/namespaces/${namespaceOf(pod)}/pods/${nameOf(pod)}/log`;
  const read = async (container: string, previous: boolean) => {
    const query = { container, previous: `${previous}`, ...LOG_LIMITS };
    const signal = AbortSignal.timeout(LOG_MS_MAX);
    const text = await client.transport
      .request({ method: 'GET', path, query, signal })
      .catch(() => {});
    // The kubelet sends this error with the status 200.
    const isLog = typeof text === 'string' && !text.startsWith('unable to retrieve container logs');
    return isLog ? [text.trimEnd()] : [];
  };
  const logs: Record<string, string> = {};
  for (const { name, state, lastState } of containerStatusesOf(pod)) {
    const texts = await read(name, !state?.terminated && !!lastState?.terminated);
    // The container may have been restarted since its status was written.
    if (state?.terminated) texts.unshift(...(await read(name, true)));
    if (texts.length > 0) logs[name] = [...new Set(texts)].join('\n');
  }
  return logs;
}
