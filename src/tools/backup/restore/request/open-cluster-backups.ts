// Opens the backups from which a whole cluster is restored, each with the namespaces chosen from
// it.
import { OrdinalError, errorMessage } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import { type DescribedBackup, describeBackups } from '../../format/backup-description.ts';
import { type LeftOutItem, backupScopeOf } from '../../format/backup-format.ts';
import type { BackupLocation } from '../../format/backup-location.ts';
import { namespaceOfLeftOut } from '../../format/left-out.ts';
import { homeNamespaceOf } from '../../objects/home-namespace.ts';
import { restoreHookWarnings } from '../../objects/restore-hooks.ts';
import { matchesAnyNamespace } from '../../plan/namespace-patterns.ts';
import {
  type ReadBackup,
  readBackup,
  latestBackupName,
  type ReadBackupOptions,
} from '../../read/read-backup.ts';
import { chooseForNamespaces } from '../../retention/cluster-choice.ts';
import { namespacesWithData } from '../../retention/next-namespaces.ts';
import { listBlockingRestores } from '../../unfinished/read-unfinished.ts';

interface ClusterSource extends ReadBackupOptions {
  readonly client: Client;
  readonly mayContinue?: boolean;
  readonly excludeNamespace?: readonly string[] | undefined;
}

/** Throws if no namespace with data can be restored. */
export async function openClusterBackups(place: BackupLocation, source: ClusterSource) {
  const name = await latestBackupName(place, 'all', source);
  const all = await describeBackups(place, await place.list());
  const described = all.find((candidate) => candidate.name === name)!;
  const { exceptions, warnings } = chooseForNamespaces(
    { ...described, info: described.info! },
    all,
    source,
  );
  const refusals = [...exceptions].flatMap(([namespace, one]) =>
    typeof one === 'string' ? [] : refusalOf(namespace, one),
  );
  const isRefused = (namespace: string) => exceptions.get(namespace) instanceof OrdinalError;
  if (refusals[0] && namespacesWithData(described).every(isRefused)) throw refusals[0];
  const choiceFor = (namespace: string) => exceptions.get(namespace) ?? name;
  if (source.mayContinue) await checkUnfinished(all, choiceFor, source);
  for (const warning of [...warnings, ...refusals.map(errorMessage)]) source.warn?.(warning);
  const chosen = [name, ...exceptions.values()].filter((choice) => typeof choice === 'string');
  const sources: ReadBackup[] = [];
  for (const backup of new Set(chosen)) {
    const whole = await readBackup({ place, backup }, source.allowFailed ? undefined : 'all', {
      ...source,
      areBreaksReported: true,
    });
    sources.push(partOf(whole, (namespace) => choiceFor(namespace) === backup));
  }
  const backup = {
    ...sources[0]!,
    objects: sources.flatMap(({ objects }) => objects),
    volumes: sources.flatMap(({ volumes }) => volumes),
  };
  for (const warning of restoreHookWarnings(backup.objects)) source.warn?.(...warning);
  const split = ({ objects }: ReadBackup) =>
    sources.map((one) => ({
      ...one,
      objects: objects.filter((object) => choiceFor(homeNamespaceOf(object)) === one.name),
    }));
  return { backup, split, refusals };
}

function refusalOf(namespace: string, cause: OrdinalError): OrdinalError {
  const action = `restore namespace/${namespace} by itself: ${cause.action}`;
  return new OrdinalError(cause.code, `namespace ${namespace} is not restored: ${cause.message}`, {
    action,
  });
}

/**
 * Throws if an unfinished restore used another backup than the chosen one. The unfinished restore
 * must not determine the backup, because any tenant can create a pod that records a restore.
 */
async function checkUnfinished(
  all: readonly DescribedBackup[],
  choiceFor: (namespace: string) => string | OrdinalError,
  { client, warn, excludeNamespace }: ClusterSource,
): Promise<void> {
  const continued = new Set<string>();
  for (const { backup: begun, namespace } of await listBlockingRestores(client, '')) {
    const chosen = choiceFor(namespace);
    const isOfCluster = backupScopeOf(begun) === 'all' && all.some(({ name }) => name === begun);
    if (
      !isOfCluster ||
      typeof chosen !== 'string' ||
      matchesAnyNamespace(excludeNamespace, namespace)
    )
      continue;
    continued.add(begun);
    if (begun === chosen) continue;
    const message = `a pod records an unfinished restore of ${begun}, but the newest backup is ${chosen}`;
    const action = `name the backup to restore: SOURCE/${begun} or SOURCE/${chosen}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
  }
  for (const begun of continued) warn?.(`continuing the unfinished restore of ${begun}`);
}

/** `isWanted` gets an empty name for the objects that belong to no namespace. */
function partOf(backup: ReadBackup, isWanted: (namespace: string) => boolean): ReadBackup {
  const { objects, volumes, info } = backup;
  const isOfPart = (item: LeftOutItem) => {
    const namespace = namespaceOfLeftOut(item);
    return namespace === undefined || isWanted(namespace);
  };
  return {
    ...backup,
    info: {
      ...info,
      leftOut: info.leftOut?.filter(isOfPart) ?? [],
      notes: info.notes?.filter(isOfPart) ?? [],
    },
    objects: objects.filter((object) => isWanted(homeNamespaceOf(object))),
    volumes: volumes.filter(({ namespace }) => isWanted(namespace)),
  };
}
