// `ordinal restore --new-namespace NAME --in-place` refreshes a copy: it gets the original's data,
// and keeps all else. This module finds that copy; it changes nothing.
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { commandOf, quoted } from '../../../../core/base/pure/command.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { listWorkloads } from '../../objects/claim-workloads.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import { viewNamespace } from '../../objects/namespace-view.ts';
import { isSetName, type SetName } from '../../objects/set-name.ts';
import { restoreArguments } from '../../plan/restore-record.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { listBlockingRestores } from '../../unfinished/read-unfinished.ts';
import { backupForCopy, partsOfCopy, withSetName } from '../copies/backup-for-copy.ts';
import { objectsToRestore } from '../isolated/isolated-objects.ts';
import { isolationOf } from '../isolated/storage-access.ts';
import { selectionOf, type RestoreDecision } from '../plan/decide-restore.ts';
import { storedSubject } from '../request/open-backup.ts';
import { restoreRecordFor, type DecidedRestore } from '../request/restore-command.ts';

export interface Refresh {
  /** The backup under the original's names, without what the copy does not use. */
  readonly original: ReadBackup;
  /** The original, with the kind that it has in the backup. */
  readonly subject: SetName;
  /** All objects of the original. */
  readonly stored: readonly KubernetesObject[];
  /** All workloads in the namespace of the copy. */
  readonly workloads: readonly KubernetesObject[];
  /** A workload of the copy has left its PVCs behind, and is created again. */
  readonly lacksWorkload: boolean;
  readonly isolation: 'partial' | 'complete' | undefined;
  /** An earlier run has begun to write this backup, and must be able to finish. */
  readonly hasBegun: boolean;
}

/** `forCopy` is the backup for a restore in place of the copy. Throws if there is no copy. */
export async function openRefresh(
  client: Client,
  restore: DecidedRestore,
  { warn }: OperationContext,
) {
  const { backup, decision } = restore;
  const subject = storedSubject(backup, decision.from.subject!);
  const { namespace } = decision.to.subject!;
  const isolation = await isolationOf(client, namespace);
  if (decision.isolated && !isolation) {
    const message = `--isolated cannot isolate the existing copy in namespace ${namespace}`;
    const action = 'omit --isolated, or omit --in-place and name an unused namespace';
    throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
  }
  const { name } = decision.to.subject!;
  const isRenamed = subject.kind !== 'Namespace' && name !== subject.name;
  if (isRenamed && !isSetName(subject)) throw namesInDataError(`${subject.kind} ${subject.name}`);
  const stored = subjectObjects(backup.objects, subject);
  const named = isRenamed ? withSetName(backup, subject, name) : backup;
  const copied = isRenamed ? { ...subject, name } : subject;
  const workloads = await listWorkloads(client, namespace);
  const { claims } = await viewNamespace(client, namespace);
  const { missing, leftOut } = partsOfCopy(subjectObjects(named.objects, copied), {
    workloads,
    claims,
  });
  const used = { ...named, objects: named.objects.filter((object) => !leftOut.includes(object)) };
  if (stored.some(isClaim) && !subjectObjects(used.objects, copied).some(isClaim))
    throw noCopyError(restore);
  // Under another name there is only one set, so no workload is left out.
  const original = isRenamed ? backup : used;
  if (leftOut.length > 0) {
    const names = abbreviatedList(leftOut.map((object) => `${object.kind} ${nameOf(object)}`));
    warn(`left out, because the copy does not have them: ${names}`);
  }
  const begun = await listBlockingRestores(client, namespace);
  const hasBegun = begun.some(
    (unfinishedRestore) =>
      unfinishedRestore.backup === backup.name && unfinishedRestore.data === 'replaced',
  );
  const lacksWorkload = missing.length > 0;
  const refresh: Refresh = {
    original,
    subject,
    stored,
    workloads,
    lacksWorkload,
    isolation,
    hasBegun,
  };
  return {
    refresh,
    forCopy: backupForCopy({ backup: used, subject }, { namespace, workloads }),
  };
}

/** A copy gets its missing objects as a new copy would: isolated, if its namespace is. */
export function objectsForRefresh(
  { original, subject, isolation }: Refresh,
  decision: RestoreDecision,
) {
  return objectsToRestore(original, {
    ...selectionOf(decision),
    set: subject,
    isolated: !!isolation,
  });
}

export function namesInDataError(database: string): OrdinalError {
  const message = `the data of ${database} holds the names of its members, so a set with another name cannot take it over; nothing was changed`;
  const action = "refresh a copy that has the original's name, in another namespace or cluster";
  return new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
}

function noCopyError(restore: DecidedRestore): OrdinalError {
  const { kind, name } = restore.decision.from.subject!;
  const { namespace } = restore.decision.to.subject!;
  const newName = restore.decision.target?.name;
  const creation = restoreArguments({ ...restoreRecordFor(restore), flags: [] }, namespace);
  const message = `namespace ${namespace} has no copy of ${kind} ${name}${newName ? ` with the name ${newName}` : ''} whose data could be replaced`;
  const action = `to create one, run ${quoted(commandOf('ordinal', ...creation))}`;
  return new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
}
