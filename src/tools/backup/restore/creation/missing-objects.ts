// Names the objects of a backup that the cluster lacks, for a restore that does not create them.
import { resolve } from 'node:path';
import { apiGroupOf, groupKindOf, isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  titleOf,
  controllerOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { builtinResources } from '../../../../core/api/resources.ts';
import { commandOf, quoted, type Command } from '../../../../core/base/pure/command.ts';
import type { Client } from '../../../../core/client/client.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { isCoordinationRecord } from '../../../members/plan/coordination-record.ts';
import { isHelmRecord } from '../../objects/helm-release.ts';
import { isDatabaseCustomResource } from '../../objects/operated-objects.ts';
import { existenceIn } from '../objects/live-object.ts';
import { dependsOnMissing } from '../objects/object-needs.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import type { PreparedRestore } from '../prepare/prepare-restore.ts';
import { backupPathOf } from '../request/restore-command.ts';

/** Each takes one request, and a namespace may have thousands of objects. */
const READS_AT_ONCE = 3;
/** A longer chain of commands cannot be read in a message. */
const COMMANDS_MAX = 4;
const WITHOUT_DATA = '--exclude-kind=PersistentVolumeClaim';

type Restore = Pick<PreparedRestore, 'backup' | 'options'>;

export interface MissingObjects {
  /** Their titles, as a list in a sentence. */
  readonly names: string;
  /** How to bring them back. It overwrites no data. */
  readonly advice: string;
}

/** Undefined if the cluster has all objects that no controller would recreate. */
export async function findMissingObjects(
  client: Client,
  restore: Restore,
  wanted: readonly ObjectToRestore[],
): Promise<MissingObjects | undefined> {
  const all = wanted.map(({ object }) => object);
  const sets = all.filter(isSet);
  // Helm prunes its records, and an application rewrites its own.
  const isMaintained = (object: KubernetesObject) =>
    !!controllerOf(object) || isHelmRecord(object) || isCoordinationRecord(object, sets);
  const expected = wanted
    .filter(({ object, skipped, volume }) =>
      isClaim(object) ? volume : !skipped && !isMaintained(object),
    )
    .map(({ object }) => object);
  const exists = existenceIn(client);
  const missing: KubernetesObject[] = [];
  for (let at = 0; at < expected.length; at += READS_AT_ONCE) {
    const some = expected.slice(at, at + READS_AT_ONCE);
    const answers = await Promise.all(some.map(exists));
    missing.push(...some.filter((_, index) => answers[index] === false));
  }
  if (missing.length === 0) return undefined;
  return { names: abbreviatedList(missing.map(titleOf)), advice: adviceFor(restore, missing, all) };
}

function adviceFor(
  restore: Restore,
  missing: readonly KubernetesObject[],
  all: readonly KubernetesObject[],
): string {
  const claims = missing.filter(isClaim);
  // Without its data, such a workload would start on empty volumes.
  const needsData = (object: KubernetesObject) =>
    isClaim(object) || claims.some((claim) => dependsOnMissing(object, claim, all));
  const plain = missing.filter((object) => !needsData(object));
  const withData = 'restore an application whose PVCs are missing by its own name';
  if (plain.length === 0) return withData;
  const isApplication = (object: KubernetesObject) =>
    isSet(object) ||
    groupKindOf(object) === 'apps/Deployment' ||
    isDatabaseCustomResource(all, object);
  // An application brings its other objects along, so a later command could find nothing to do.
  const each = [
    ...plain
      .filter((object) => !isApplication(object))
      .map((object) => commandFor(restore, object)),
    ...plain.filter(isApplication).map((object) => commandFor(restore, object, WITHOUT_DATA)),
  ];
  const isLong = each.length > COMMANDS_MAX;
  const commands = isLong && claims.length === 0 ? [commandForAll(restore, all)] : each;
  const rest = commands.length > COMMANDS_MAX ? ', and likewise for the others' : '';
  const advice = `to bring back the objects without the data, run ${quoted(...commands.slice(0, COMMANDS_MAX))}${rest}`;
  return claims.length > 0 ? `${advice}; ${withData}` : advice;
}

function restoreCommand({ backup, options }: Restore, ...args: readonly string[]): Command {
  const keys = (options.identityFiles ?? []).map((file) => `--identity=${resolve(file)}`);
  return commandOf('ordinal', 'restore', backupPathOf(options.from, backup.name), ...args, ...keys);
}

export const isOfCustomKind = (object: KubernetesObject) =>
  !isSet(object) && !builtinResources.some(({ group }) => group === apiGroupOf(object));

/** `ingress/front`. Two CRDs may have the same kind, so a custom kind gets its group. */
export function wordOf(object: KubernetesObject): string {
  const group = isOfCustomKind(object) ? `.${apiGroupOf(object)}` : '';
  return `${object.kind.toLowerCase()}${group}/${nameOf(object)}`;
}

export const namespaceArguments = (object: KubernetesObject) =>
  namespaceOf(object) === '' ? [] : ['-n', namespaceOf(object)];

/** The command that restores this object from this backup. */
export const commandFor = (
  restore: Restore,
  object: KubernetesObject,
  ...flags: readonly string[]
) => restoreCommand(restore, wordOf(object), ...namespaceArguments(object), ...flags);

function commandForAll(restore: Restore, all: readonly KubernetesObject[]): Command {
  const { set, excludeKind = [], excludeNamespace = [] } = restore.options;
  return restoreCommand(
    restore,
    ...(set ? [set, ...namespaceArguments(all[0]!)] : []),
    ...excludeKind.map((kind) => `--exclude-kind=${kind}`),
    ...excludeNamespace.map((name) => `--exclude-namespace=${name}`),
    WITHOUT_DATA,
  );
}
