// Opens the backup of a restore, and fits it to what was decided. It changes nothing.
import { namespaceOf } from '../../../../core/api/meta/object.ts';
import type { OrdinalError } from '../../../../core/base/errors.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import {
  operationContextOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import type { SetName } from '../../objects/set-name.ts';
import { finishedJobsOf } from '../../objects/stored-jobs.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { adaptToClusterStorage } from '../claims/fit-storage.ts';
import { withoutExcluded } from '../objects/excluded-objects.ts';
import type { RestoreDecision } from '../plan/decide-restore.ts';
import type { RestoreRequest } from '../plan/restore-request.ts';
import { openBackup, warnOfLeftOut, type OpenBackup } from '../request/open-backup.ts';
import type { RestoreOptions } from '../request/restore-options.ts';
import { openRefresh, type Refresh } from './open-refresh.ts';

interface Source extends Required<OpenBackup> {
  /** A volume is much smaller than in an earlier backup, which a warning has named. */
  readonly isSmaller: boolean;
}

export interface PreparedRestore {
  readonly decision: RestoreDecision;
  readonly options: RestoreOptions;
  /** In a refresh, it is presented as if it had been taken of the copy. */
  readonly backup: ReadBackup;
  /** The backups to restore from. The namespaces of a cluster may come from several. */
  readonly parts: readonly ReadBackup[];
  /** The namespaces of a cluster for which no backup could be chosen. */
  readonly refusals: readonly OrdinalError[];
  readonly isSmaller: boolean;
  readonly refresh?: Refresh;
  /** The precautions of a dry run create no pod. */
  readonly isDryRun?: boolean;
}

export async function openSource(
  cluster: OpenCluster,
  { extent, target }: RestoreRequest,
  options: RestoreOptions,
): Promise<Source> {
  const work = operationContextOf(options);
  const isReplacing = extent.of !== 'missing';
  let isSmaller = false;
  const opened = await openBackup(cluster, {
    ...options,
    mayContinue: isReplacing || !target,
    refreshed: isReplacing ? target : undefined,
    onSmaller: () => (isSmaller = true),
  });
  const { split = (readBackup: ReadBackup) => [readBackup], refusals = [] } = opened;
  const objects = withoutExcluded(opened.backup.objects, options, work.warn);
  const backup = { ...opened.backup, objects };
  for (const part of split(backup)) warnOfLeftOut(part, opened.set, work);
  return { ...opened, backup, split, refusals, isSmaller };
}

export async function fitToTarget(
  { client }: OpenCluster,
  { source, decision, options }: Pick<PreparedRestore, 'decision' | 'options'> & { source: Source },
  work: OperationContext,
): Promise<PreparedRestore> {
  const { backup, set, refusals, isSmaller } = source;
  const prepared = { decision, options, backup, parts: [backup], refusals, isSmaller };
  if (decision.purpose === 'refresh-copy') {
    const { forCopy, refresh } = await openRefresh(client, prepared, work);
    return { ...prepared, backup: forCopy, parts: [forCopy], refresh };
  }
  if (decision.extent.of !== 'missing') return prepared;
  const parts = source.split(
    await adaptToClusterStorage(client, backup, { ...options, set, ...work }),
  );
  for (const part of parts) warnOfFinishedJobs(part, set, work);
  return { ...prepared, parts };
}

function warnOfFinishedJobs(
  { info, objects }: ReadBackup,
  set: SetName | undefined,
  work: OperationContext,
) {
  const near = new Set((set ? [set.namespace] : objects.map(namespaceOf)).map(finishedJobsOf));
  for (const { what, reason } of info.notes ?? [])
    if (near.has(what)) work.warn(`${what}: ${reason}`);
}
