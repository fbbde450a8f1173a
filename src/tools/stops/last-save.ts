// Has each server of a pod save what it has only in memory, if the kubelet's signal may miss it.
import { containerStatusOf } from '../../core/api/core/pod/container-status.ts';
import type { Pod } from '../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../core/api/meta/object.ts';
import { shellWord } from '../../core/base/pure/shell-words.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { timeoutOf, type OperationContext } from '../../core/volume-copy/operation-context.ts';
import { isUp } from '../../core/workload/plan/working-pods.ts';
import { ownDisksOf } from '../catalog/plan/data/data-directories.ts';
import { knownObjectsOf } from '../catalog/plan/data/known-objects.ts';
import { missesSignal } from '../catalog/plan/data/next-start.ts';
import type { DatabaseContainer } from '../catalog/plan/data/servers.ts';
import { mountsOf, podWorkloadOf } from '../catalog/plan/data/workload.ts';
import { savingServersOf } from '../databases/databases.ts';
import type { SaveRequest, SaveResult } from '../databases/save.ts';
import { readSettingObjects } from '../members/setting-objects.ts';
import { askContainer } from './ask-container.ts';
import type { StopObjection } from './plan/stop-facts.ts';

/** A pause of the writes outlasts the grace period by this much, and then ends by itself. */
export const PAUSE_MARGIN_MS = 60_000;

export interface LastSave {
  /** Why a stop would lose keys. */
  readonly objection: StopObjection | undefined;
  /** Lets the servers accept writes again, if the pod does not stop after all. It never fails. */
  readonly resume: () => Promise<unknown>;
}

export const maySave = (pod: Pod) =>
  pod.status?.phase === 'Running' && !isTerminating(pod) && savingServersOf(pod.spec).length > 0;

/** A trial only finds out whether they could save. It throws only if the operation is aborted. */
export async function saveBeforeStop(
  cluster: OpenCluster,
  { pod, isTrial }: { pod: Pod; isTrial: boolean },
  work: OperationContext,
): Promise<LastSave> {
  const workload = podWorkloadOf(pod);
  const settings = await readSettingObjects(cluster.client, pod).catch(() => []);
  const pauseMs = 1000 * (pod.spec?.terminationGracePeriodSeconds ?? 30) + PAUSE_MARGIN_MS;
  const results: SaveResult[] = [];
  let objection: StopObjection | undefined;
  for (const { save, ...found } of savingServersOf(pod.spec)) {
    const server = { ...found, workload, application: knownObjectsOf(settings) };
    const isRunning = containerStatusOf(pod, server.container)?.state?.running !== undefined;
    if (!isRunning || ownDisksOf(server).length === 0) continue;
    const own = await save({
      ...requestOf(cluster, pod, server, work),
      stop: { pauseMs, isTrial },
    });
    results.push(...own);
    objection ??= own.map((result) => objectionTo(result, pod, server)).find(Boolean);
  }
  return {
    objection,
    resume: () => Promise.allSettled(results.map(async (one) => one.resume?.())),
  };
}

function requestOf(
  cluster: OpenCluster,
  pod: Pod,
  server: DatabaseContainer,
  work: OperationContext,
): SaveRequest {
  const { container } = server;
  const disks = ownDisksOf(server);
  const paths = disks.flatMap((disk) => mountsOf(container, disk)).map((one) => one.mountPath);
  return {
    cluster,
    pod,
    server,
    claims: disks
      .flatMap(({ claims }) => claims)
      .map((name) => ({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name } })),
    excludedPathsOf: () => [],
    async hasFile(name) {
      const script = `find ${paths.map(shellWord).join(' ')} -name ${shellWord(name)} -print -quit`;
      const files = await askContainer(cluster, { pod, container, script }, work);
      return !!files?.length;
    },
    hasHook: false,
    signal: work.signal,
    timeoutMs: timeoutOf(work),
  };
}

function objectionTo({ outcome }: SaveResult, pod: Pod, server: DatabaseContainer) {
  if (outcome.is !== 'unasked' && outcome.is !== 'unsaved') return undefined;
  // Only the manifest can tell about a process that cannot be seen.
  if (outcome.isUnseen && !(isUp(pod) && missesSignal(server))) return undefined;
  const first = outcome.is === 'unsaved' ? `${outcome.remedy}. Otherwise, s` : 'S';
  const remedy = `${first}ave its keys yourself, and then start it with \`exec\` or turn its append-only file on`;
  return {
    message: `${server.database.name} in pod ${nameOf(pod)} may lose its newest keys when it stops: it is not process 1, so it may miss SIGTERM, and ${outcome.cause}`,
    remedy: remedy[0]!.toLowerCase() + remedy.slice(1),
    isAcceptable: true,
  };
}
