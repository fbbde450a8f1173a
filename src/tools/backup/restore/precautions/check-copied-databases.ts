// Refuses the refresh of a database that would contact its original, or would not come up with the
// data.
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import type { Client } from '../../../../core/client/client.ts';
import { type OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { stepsFor } from '../../../databases/databases.ts';
import { type RefreshedSet } from '../../../databases/steps.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import { CLAIM_SUBJECT, type SetName } from '../../objects/set-name.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { serversUsing } from '../copies/backup-for-copy.ts';
import { storedSubject } from '../request/open-backup.ts';

interface CopiedDatabases extends Omit<RefreshedSet, 'live' | 'isOfOneClaim'> {
  /** The backup and the subject for the copy. */
  readonly backup: ReadBackup;
  readonly set: SetName;
  /** All workloads in the namespace of the copy. */
  readonly workloads: readonly KubernetesObject[];
}

/** Throws OrdinalError `ORD_RESTORE_REACH` or `ORD_RESTORE_IN_PLACE`. */
export async function checkCopiedDatabases(
  client: Client,
  copy: CopiedDatabases,
  work: OperationContext,
): Promise<void> {
  const { backup, set: subject, workloads } = copy;
  const claims = subjectObjects(backup.objects, storedSubject(backup, subject)).filter(isClaim);
  const users = serversUsing(claims.map(nameOf), workloads).map(({ object }) => object);
  const isOfOneClaim = subject.kind === CLAIM_SUBJECT;
  for (const live of users.filter(isSet))
    for (const check of stepsFor('beforeRefresh'))
      await check(client, { ...copy, live, isOfOneClaim }, work);
}
