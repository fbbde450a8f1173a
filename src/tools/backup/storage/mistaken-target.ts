// Refuses a new target that was probably not meant as a folder of this machine.
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import { quotedCommand } from '../../../core/base/pure/command.ts';
import { type Warn } from '../../../core/base/pure/warning.ts';
import { looksLikeObject } from '../plan/backup-arguments.ts';
import { isRemote } from './open-location.ts';

/**
 * Matches remote locations such as `gs://bucket`, `nas:/backups` and `user@host:backups`, and URLs
 * that lack their colon.
 */
const REMOTE = /^([^/\\]+:|(s3|gs|https?)\/\/)/i;
/** Matches local paths that contain a colon: a Windows drive, or a name with a time of day. */
const LOCAL = /^([a-z]:[/\\]|[^:]*(?<![.\d])\d\d:[0-5]\d(?!\d|\/.))/i;
/**
 * Verbs and kinds that users of kubectl, Velero and restic may type out of habit. They are unlikely
 * to be meant as folder names.
 */
const OTHER_WORDS =
  /^(ls|get|show|status|describe|create|delete|rm|forget|check|restore|help|sts|statefulset|oset|ordinalset|deploy|deployment|ns|namespace|pvc)$/;

function refusal(target: string, likeness: string, advice: string): OrdinalError {
  const action = `${advice}; if you do mean a new folder with this name, write ./${target}`;
  return new OrdinalError('ORD_BACKUP_NAME', `the target ${target} looks like ${likeness}`, {
    action,
  });
}

export function refuseRemoteTarget(target: string, warn: Warn): void {
  if (isRemote(target) || !REMOTE.test(target) || LOCAL.test(target)) return;
  if (existsSync(target))
    return warn(`${target} is a folder on this machine, not a remote location`);
  throw refusal(
    target,
    'a remote location that Ordinal cannot write to',
    'use s3://bucket/prefix or restic:REPOSITORY, or mount the location and name its path',
  );
}

/**
 * Throws if the target looks like a subcommand or a Kubernetes object rather than a path.
 * `isCustomKind` is called only if the target has the form `kind/name`.
 */
export async function refuseObjectAsTarget(
  { target, set }: { readonly target: string; readonly set: string | undefined },
  isCustomKind: (type: string) => Promise<boolean>,
): Promise<void> {
  if (existsSync(target)) return;
  if (OTHER_WORDS.test(target))
    throw refusal(target, 'a command or a kind', 'see `ordinal backup --help`');
  // If a set was named too and the parent folder exists, the target is a path. A script may write
  // to `release/DATE`, for example.
  if (set !== undefined && existsSync(dirname(target))) return;
  const type = /^([a-z][a-z0-9.-]*)\/[a-z0-9][a-z0-9.-]*$/.exec(target)?.[1];
  // Many operators have a kind Backup, but backups/prod is a folder.
  const mayBeCustom = type !== undefined && set === undefined && !/backup|snapshot/.test(type);
  if (looksLikeObject(target) || (mayBeCustom && (await isCustomKind(type))))
    throw refusal(
      target,
      'an object',
      `name the folder or bucket first: ${quotedCommand('ordinal', 'backup', 'backups/', target)}`,
    );
}
