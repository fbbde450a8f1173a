// Decides whether the word after the source names one object, such as `ingress/front`, or an
// application with its volumes.
import { parseOneObject } from '../../../../core/api/meta/object-arguments.ts';
import { titleOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { resourcesNamed } from '../../../../core/client/object-words.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { discoverKinds, findCustomKind } from '../../../../core/client/served-kinds.ts';
import { operationContextOf } from '../../../../core/volume-copy/operation-context.ts';
import { scopeName } from '../../format/backup-format.ts';
import { scopesIn } from '../../format/scope-view.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import { parseBuiltInSubject, setKeyOf } from '../../objects/set-name.ts';
import { isBackedUpKind } from '../../objects/stored-objects.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { describeRelatedBackups } from '../../retention/read-history.ts';
import { openLocation } from '../../storage/open-location.ts';
import type { RestoreOptions } from '../request/restore-options.ts';
import { findStoredObject } from './find-stored-object.ts';

export interface StoredObject {
  readonly backup: ReadBackup;
  readonly object: KubernetesObject;
}

/** Either one object, or the options for the restore of an application. */
export type NamedSubject = { readonly stored: StoredObject } | { readonly options: RestoreOptions };

const APPLICATION_KINDS =
  /^(apps\/(StatefulSet|Deployment)|apps\.ordinal\.dev\/OrdinalSet|\/(Namespace|PersistentVolumeClaim))$/;

/** Throws OrdinalError, such as `ORD_BACKUP_WHAT` or `ORD_BACKUP_MISSING`. */
export async function resolveSubject(
  cluster: OpenCluster,
  options: RestoreOptions,
): Promise<NamedSubject> {
  const { client, namespace } = cluster;
  const { type, name } = parseOneObject(options.set ?? '') ?? {};
  if (!type || !name) return { options };
  const asApplication = (word: string) => ({ options: { ...options, set: `${word}/${name}` } });
  if (parseBuiltInSubject(`${type}/${name}`, namespace)) return asApplication(type);
  const location = await openLocation(
    options.from,
    options.environment ?? {},
    operationContextOf(options),
  );
  const custom = await findCustomKind(client, type);
  const operated = custom && { kind: custom.kind, custom, namespace, name };
  if (operated) {
    const scope = scopeName(setKeyOf(operated));
    const related = await describeRelatedBackups(
      location.place,
      scope,
      await location.place.list(),
    );
    const isWhole = related.some((backup) => scopesIn(backup).includes(scope));
    if (isWhole || applicationOptionsIn(options).length > 0) return asApplication(type);
  }
  const resource = await resourceNamed(cluster, type);
  const groupKind = `${resource.group}/${resource.kind}`;
  if (APPLICATION_KINDS.test(groupKind)) return asApplication(resource.kind.toLowerCase());
  const wanted = {
    apiVersion: [resource.group, resource.version].filter(Boolean).join('/'),
    kind: resource.kind,
    metadata: { name, ...(resource.namespaced && { namespace }) },
  };
  if (!isBackedUpKind(groupKind))
    throw new OrdinalError(
      'ORD_BACKUP_WHAT',
      `backups do not store objects of the kind ${resource.kind}`,
    );
  refuseApplicationOptions(wanted, options);
  const stored = await findStoredObject(cluster, { wanted, location }, options);
  // Such a backup gives a custom resource its dependents, although its description lacks the scope.
  const isUnlisted = location.backup !== undefined || !stored.backup.info.contains;
  const hasDependents = operated && subjectObjects(stored.backup.objects, operated).length > 1;
  return isUnlisted && hasDependents ? asApplication(type) : { stored };
}

async function resourceNamed({ client }: OpenCluster, type: string) {
  const { kinds } = await discoverKinds(client);
  const [resource] = resourcesNamed(kinds.flat(), type);
  if (resource) return resource;
  const action =
    'name an object as kubectl does, such as sts/web or ingress/front; the CRD of a custom kind must be installed';
  throw new OrdinalError('ORD_BACKUP_WHAT', `this cluster serves no kind "${type}"`, { action });
}

function applicationOptionsIn(options: RestoreOptions): string[] {
  const given = {
    '--in-place': options.inPlace,
    '--ordinal': options.ordinal !== undefined,
    '--new-name': options.newName,
    '--new-namespace': options.newNamespace,
    '--storage-class': options.storageClass?.length,
    '--exclude-kind': options.excludeKind?.length,
    '--exclude-namespace': options.excludeNamespace?.length,
  };
  return Object.entries(given).flatMap(([option, value]) => (value ? option : []));
}

function refuseApplicationOptions(wanted: KubernetesObject, options: RestoreOptions): void {
  const names = applicationOptionsIn(options).join(' and ');
  if (names === '') return;
  const message = `${names} cannot be used with ${titleOf(wanted)}, which is restored only if it is missing, and under its own name`;
  const action = `omit ${names}, or name a set, a Deployment, a release or a namespace`;
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
}
