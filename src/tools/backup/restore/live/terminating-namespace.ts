// Nothing can be created in a namespace that is being deleted, so a restore says what it waits for.
import type { Namespace } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import {
  ignoring,
  isForbidden,
  isNamespaceTerminating,
  isNotFound,
  StatusError,
} from '../../../../core/api/meta/status-error.ts';
import { namespaces, persistentVolumeClaims } from '../../../../core/api/resources.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import { warningOf } from '../../../../core/base/pure/warning.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import type { ReadBackup } from '../../read/read-backup.ts';

/** Throws OrdinalError `ORD_RESTORE_NAMESPACE`. */
export async function refuseTerminatingNamespace(client: Client, name: string): Promise<void> {
  try {
    const namespace = await client.resource(namespaces).get({ name });
    if (isTerminating(namespace)) throw terminatingError(name, waitsOf(namespace));
  } catch (error) {
    if (isNotFound(error)) return;
    if (!isForbidden(error)) throw error;
    if (await refusesNewObjects(client, name))
      throw terminatingError(name, 'You may not read the Namespace, which shows what it waits for');
  }
}

/**
 * For the restore of several namespaces. The others are restored, unless PVCs that are left in one
 * would refuse the whole restore anyway.
 */
export async function checkTerminatingNamespaces(
  client: Client,
  { objects }: ReadBackup,
  { warn }: OperationContext,
): Promise<void> {
  const stored = new Set(objects.map(namespaceOf));
  const live = await listAll(client.resource(namespaces), {}).catch(ignoring(isForbidden));
  for (const found of (live?.items ?? []).filter(isTerminating)) {
    const namespace = nameOf(found);
    if (!stored.has(namespace)) continue;
    const { code, message, action } = terminatingError(namespace, waitsOf(found));
    const { items } = await client.resource(persistentVolumeClaims).list({ namespace, limit: 1 });
    if (items.length > 0)
      throw new OrdinalError(code, message, {
        action: `${action}. To restore the others now, add --exclude-namespace ${namespace}`,
      });
    warn(...warningOf('terminating-namespace', `${message} (${action})`));
  }
}

function terminatingError(name: string, waits: string): OrdinalError {
  const message = `namespace ${name} is still being deleted, so nothing can be restored into it. ${waits}`;
  const action = `run the command again when the namespace is gone; if it stays, run ${quotedCommand('ordinal', 'why', `namespace/${name}`)}`;
  return new OrdinalError('ORD_RESTORE_NAMESPACE', message, { action });
}

function waitsOf({ metadata, spec, status }: Namespace): string {
  const reported = (status?.conditions ?? [])
    .filter((condition) => condition.status === 'True')
    .map(({ message, type }) => message ?? type);
  if (reported.length > 0) return `It reports what it waits for: ${reported.join('; ')}`;
  const finalizers = [...(metadata.finalizers ?? []), ...(spec?.finalizers ?? [])].filter(
    (finalizer) => finalizer !== 'kubernetes',
  );
  return finalizers.length > 0
    ? `It waits for its finalizers ${finalizers.join(', ')}`
    : 'It waits until its pods have stopped and its objects are deleted';
}

/** The API server gives this reason for any new object, also in a dry run. */
async function refusesNewObjects(client: Client, namespace: string): Promise<boolean> {
  const claim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, generateName: 'ordinal-probe-' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
  };
  try {
    await client.resource(persistentVolumeClaims).create(claim, { dryRun: true });
    return false;
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    return isNamespaceTerminating(error);
  }
}
