// `ordinal restore --abort`: starts the application again if its volumes are untouched.
import type { Pod } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { namespacedName, namespaceOf, nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import { isRestoreBlockerPod } from '../../../core/api/ordinal/restore-blocker.ts';
import { jobs } from '../../../core/api/other-resources.ts';
import { pods } from '../../../core/api/resources.ts';
import { OrdinalError, errorMessage } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { pollUntilDefined } from '../../../core/client/poll.ts';
import { STAGING_DIRECTORY } from '../../../core/volume-copy/archive-scripts.ts';
import {
  planHelper,
  mountAll,
  withHelper,
  outputOf,
  mountPathOf,
} from '../../../core/volume-copy/helper-job.ts';
import { createLeasedJob, newJobName } from '../../../core/volume-copy/leased-job.ts';
import { type OperationContext, timeoutOf } from '../../../core/volume-copy/operation-context.ts';
import { unstageScript } from '../../../core/volume-copy/replace-scripts.ts';
import { resumeOwners } from '../../owners/suspend-owners.ts';
import { archiveFormatOf } from '../format/volume-data.ts';
import { claimUsers, type ClaimUser, mountRequestsOf } from '../objects/claim-users.ts';
import { listWorkloads } from '../objects/claim-workloads.ts';
import { viewNamespace } from '../objects/namespace-view.ts';
import { parseNonSetSubject } from '../objects/set-name.ts';
import { RESTORED_BY_ANNOTATION } from '../plan/blocker-pod.ts';
import {
  restoreAffects,
  type UnfinishedRestore,
  isStoppedForRestore,
  mayHaveUnpackedFiles,
} from '../plan/unfinished-restore.ts';
import { suspensionPurposeOf, readUnfinishedRestores } from '../unfinished/read-unfinished.ts';
import { removeBlocker, replacePendingPods, patchPod } from './blockers/blocker.ts';
import { releaseAbortedSource } from './hold-source.ts';
import { releaseMember } from './in-place/held-member.ts';
import type { RestoreOptions } from './request/restore-options.ts';

/**
 * Returns the unfinished restores that it has found. It aborts only those whose data is
 * `untouched`.
 */
export async function abortRestores(
  cluster: OpenCluster,
  set: string | undefined,
  work: OperationContext & Partial<Pick<RestoreOptions, 'from' | 'environment'>>,
): Promise<UnfinishedRestore[]> {
  const { client } = cluster;
  const { kind, namespace = cluster.namespace } =
    parseNonSetSubject(set ?? '', cluster.namespace) ?? {};
  const name = kind === 'Namespace' ? undefined : set?.split('/').at(-1);
  const read = async () =>
    (await readUnfinishedRestores(client, await viewNamespace(client, namespace))).filter(
      (restore) => !name || restoreAffects(restore, name),
    );
  const restores = await awaitJobExpiry(client, read, work);
  if (restores.length === 0) {
    const message = `there is no unfinished restore${name ? ` of ${set}` : ''} in namespace ${namespace}`;
    const action =
      'check -n; to undo a restore that has finished, restore the backup that `ordinal backup list SOURCE` shows as "replaced data"';
    throw new OrdinalError('ORD_RESTORE_ABORT', message, { action });
  }
  for (const restore of restores.filter(({ data }) => data === 'untouched')) {
    await abortRestore(cluster, restore, work);
    await releaseAbortedSource(client, { restore, typed: work }, work);
  }
  return restores;
}

/**
 * Waits until the Jobs of the restores have expired. Throws if a Job's deadline is extended,
 * because its restore command is then still running.
 */
async function awaitJobExpiry(
  client: Client,
  read: () => Promise<UnfinishedRestore[]>,
  work: OperationContext,
) {
  const deadlines = new Map<string, number | undefined>();
  const look = async () => {
    const restores = await read();
    for (const pod of restores
      .filter(({ data }) => data === 'untouched')
      .flatMap((restore) => restore.pods)) {
      const name = pod.metadata.annotations?.[RESTORED_BY_ANNOTATION];
      const job =
        name &&
        (await client
          .resource(jobs)
          .get({ namespace: namespaceOf(pod), name })
          .catch(ignoring(isNotFound)));
      if (!job) continue;
      const seconds = job.spec?.activeDeadlineSeconds;
      if (!deadlines.has(name))
        work.warn(`waiting for Job ${name} to expire, which shows that the restore no longer runs`);
      if ((seconds ?? 0) > (deadlines.get(name) ?? Infinity)) {
        throw new OrdinalError('ORD_RESTORE_ABORT', 'the restore is still running', {
          action: 'interrupt that command with Ctrl-C',
        });
      }
      deadlines.set(name, seconds);
      return undefined;
    }
    return restores;
  };
  return await pollUntilDefined(look, {
    what: 'the restore has ended',
    timeoutMs: timeoutOf(work),
    signal: work.signal,
    intervalMs: 1000,
  });
}

async function abortRestore(
  cluster: OpenCluster,
  restore: UnfinishedRestore,
  work: OperationContext,
) {
  const { client } = cluster;
  const { namespace, suspended: owners } = restore;
  const objects = await listWorkloads(client, namespace);
  const users = claimUsers(restore.claims, { objects, pods: [] });
  const member = users[0]?.member ?? { name: 'the restore', template: {} };
  const template = await planHelper(
    client,
    { namespace, member, placement: 'near-member', volumes: [] },
    work,
  );
  // As in a restore, no other command takes the pods over while this Job exists.
  const job = await createLeasedJob(
    client,
    { namespace, name: newJobName(), template, parallelism: 0 },
    work,
  );
  try {
    for (const pod of restore.pods) await takeOver(client, pod, job.owner.name);
    if (restore.pods.some(mayHaveUnpackedFiles))
      for (const user of users) await removeUnpacked(cluster, user, work);
    work.signal.throwIfAborted();
    // The pods go last, so that a repeated command still finds the restore.
    await resumeOwners(client, {
      purpose: suspensionPurposeOf(restore),
      owners,
      report: work.warn,
    });
    for (const pod of restore.pods.filter(isStoppedForRestore))
      await releaseMember(client, { namespace, name: nameOf(pod) }, job.owner.name);
    const blockers = restore.pods.filter(isRestoreBlockerPod);
    for (const blocker of blockers) await removeBlocker(client, blocker);
    if (blockers.length > 0) await replacePendingPods(client, blockers);
  } finally {
    await job.remove();
  }
}

/** Another restore would have changed the pod's annotations. A new status does not matter. */
async function takeOver(client: Client, pod: Pod, job: string): Promise<void> {
  const isAsFound = ({ metadata }: Pod) =>
    metadata.uid === uidOf(pod) && jsonEqual(metadata.annotations, pod.metadata.annotations);
  const annotations = { [RESTORED_BY_ANNOTATION]: job };
  let live: Pod | undefined = pod;
  while (live && isAsFound(live)) {
    const { resourceVersion } = live.metadata;
    if (await patchPod(client, live, { resourceVersion, annotations })) return;
    live = await client.resource(pods).get(namespacedName(pod)).catch(ignoring(isNotFound));
  }
  // After a lost answer, the repeated patch conflicts with the first one.
  if (live?.metadata.annotations?.[RESTORED_BY_ANNOTATION] === job) return;
  const action = 'run this command again';
  throw new OrdinalError('ORD_RESTORE_ABORT', `pod ${nameOf(pod)} has changed meanwhile`, {
    action,
  });
}

/**
 * Removes the staging directories. They take up space, and some databases treat every directory in
 * their data directory as a schema.
 */
async function removeUnpacked(
  cluster: OpenCluster,
  { member, claims }: ClaimUser,
  work: OperationContext,
) {
  const withFiles = claims.filter((claim) => archiveFormatOf(claim) === 'tar');
  if (!withFiles[0]) return;
  const volumes = mountAll(mountRequestsOf(withFiles), { readOnly: false });
  const request = {
    namespace: namespaceOf(withFiles[0]),
    member,
    placement: 'beside-member',
    volumes,
  } as const;
  await withHelper(cluster, { request, work }, async (helper) => {
    for (const index of withFiles.keys()) await outputOf(helper, unstageScript(mountPathOf(index)));
  }).catch((error: unknown) => {
    work.signal.throwIfAborted();
    work.warn(
      `the directory ${STAGING_DIRECTORY} may be left in the volumes of ${member.name}, so delete it: ${errorMessage(error)}`,
    );
  });
}
