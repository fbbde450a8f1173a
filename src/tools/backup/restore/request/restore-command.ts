// Writes a decided restore as the command that replaces the data of its target, for the record of
// an unfinished restore and for advice.
import { resolve } from 'node:path';
import { keyOf, nameOf } from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { commandOf } from '../../../../core/base/pure/command.ts';
import { restoreArguments, type RestoreRecord } from '../../plan/restore-record.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { isRemote } from '../../storage/open-location.ts';
import { isForCopy, type RestoreDecision } from '../plan/decide-restore.ts';
import { targetWord } from '../plan/restore-request.ts';
import type { ReplaceOptions } from './restore-options.ts';

export interface DecidedRestore {
  readonly decision: RestoreDecision;
  readonly backup: ReadBackup;
  readonly options: ReplaceOptions;
}

export function backupPathOf(location: string, name: string): string {
  const path = isRemote(location) ? location.replace(/\/+$/, '') : resolve(location);
  return path.endsWith(name) ? path : `${path}/${name}`;
}

export function restoreRecordFor({ decision, options, backup }: DecidedRestore): RestoreRecord {
  const { from, suspend, image, identityFiles = [] } = options;
  const { extent, target } = decision;
  const flags = [
    extent.of === 'member' ? `--ordinal=${extent.ordinal}` : '--in-place',
    ...(suspend ? ['--suspend'] : []),
    ...(options.ignorePlacement ? ['--ignore-placement'] : []),
    ...(options.shareCredentials ? ['--share-credentials'] : []),
    ...(image ? [`--image=${image}`] : []),
    ...identityFiles.map((file) => `--identity=${resolve(file)}`),
  ];
  const source = backupPathOf(from, backup.name);
  const original = decision.from.namespace;
  if (!isForCopy(decision) || original === undefined)
    return { source, set: options.set ?? '', flags };
  const word = options.set ?? subjectOf(backup, original);
  const set = targetWord(word, target);
  const isRenamed = target?.name !== undefined && set !== word;
  return {
    source,
    set,
    flags,
    original,
    ...(isRenamed && { originalName: word.split('/').at(-1) }),
  };
}

/** The command that refreshes the copy which this restore creates or refreshes. */
export function refreshCommand(restore: DecidedRestore) {
  const { previousTo, keepPrevious, discardPrevious } = restore.options;
  return commandOf(
    'ordinal',
    ...restoreArguments(restoreRecordFor(restore), restore.decision.to.namespace ?? ''),
    ...(previousTo ? [`--previous-to=${previousTo}`] : []),
    ...(keepPrevious ? ['--keep-previous'] : []),
    ...(discardPrevious ? ['--discard-previous'] : []),
  );
}

/** The command that restores an isolated copy instead of the copy that this restore is for. */
export function isolatedCopyCommand(restore: DecidedRestore) {
  const { decision, options } = restore;
  const { source } = restoreRecordFor(restore);
  const namespace = decision.from.namespace ?? '';
  const { name = 'copy', namespace: named = namespace } = decision.target ?? {};
  // The namespace of a copy that is refreshed has workloads, so it cannot be isolated.
  const isUnused = named !== namespace && decision.purpose === 'create-copy';
  const own = isUnused ? named : `${namespace}-${name}`.replaceAll('.', '-');
  const subject = options.set ? [options.set] : [];
  const places = ['-n', namespace, '--new-namespace', own];
  return commandOf('ordinal', 'restore', source, ...subject, ...places, '--isolated');
}

/** The word for what the backup was taken of, such as `sts/db` or `mongodb/shop`. */
function subjectOf({ info, objects }: ReadBackup, namespace: string): string {
  const set = objects.find((object) => isSet(object) && keyOf(object) === info.set);
  if (set) return `${set.kind.toLowerCase()}/${nameOf(set)}`;
  return info.set?.split('/')[1]?.replace('.', '/') ?? `namespace/${namespace}`;
}

export const DIRECTION_HINT = '-n names the source, and --new-namespace or --new-name the target';
