// Opens a backup location as it is given on the command line.
import { statSync } from 'node:fs';
import { basename, dirname, extname, resolve } from 'node:path';
import { systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { Environment } from '../../../core/client/connection/proxy.ts';
import type { OutageOptions } from '../../../core/client/outage.ts';
import {
  operationContextOf,
  type OperationContext,
} from '../../../core/volume-copy/operation-context.ts';
import { isBackupName } from '../format/backup-format.ts';
import type { BackupLocation } from '../format/backup-location.ts';
import { isRestic } from '../plan/restic-names.ts';
import { folderLocation } from './folder-location.ts';
import { fileLocationWithHolds } from './held-files.ts';
import { parseLocation } from './restic/location.ts';

const nowMs = () => systemClock.now();

export interface OpenedLocation {
  readonly place: BackupLocation;
  /** The backup that the user has named, if any. */
  readonly backup?: string;
}

/**
 * `s3://bucket/prefix`, `restic:REPOSITORY`, a folder, or a file; each may end with the name of a
 * backup.
 */
export async function openLocation(
  words: string,
  environment: Environment,
  work?: OperationContext & Pick<OutageOptions, 'graceMs'>,
): Promise<OpenedLocation> {
  if (words.startsWith('s3:')) return await openBucket(words, environment, work);
  if (isRestic(words)) {
    const { base, ...named } = parseLocation(words);
    const { resticLocation } = await import('./restic/restic-location.ts');
    return {
      place: await resticLocation(base, environment, work ?? operationContextOf({})),
      ...named,
    };
  }
  const path = resolve(words);
  if (isBackupName(basename(path)) && !words.endsWith('.tar')) {
    const isInFile = statsOf(dirname(path))?.isFile();
    const place = (isInFile ? fileLocationWithHolds : folderLocation)(dirname(path), nowMs);
    return { place, backup: basename(path) };
  }
  const above = nearestExisting(dirname(path));
  if (!statsOf(above)?.isDirectory()) {
    const message = `${words} cannot be a location of backups, because ${above} is a file`;
    throw new OrdinalError('ORD_BACKUP_NAME', message, { action: 'name a path in a folder' });
  }
  return {
    place: isFolder(words) ? folderLocation(path, nowMs) : fileLocationWithHolds(path, nowMs),
  };
}

export const isRemote = (words: string) => words.startsWith('s3:') || isRestic(words);

/** A path that does not exist yet is a file if it has an extension. */
export function isFolder(words: string): boolean {
  const stats = statsOf(resolve(words));
  return stats?.isDirectory() ?? (words.endsWith('/') || extname(resolve(words)) === '');
}

const nearestExisting = (path: string): string =>
  statsOf(path) || dirname(path) === path ? path : nearestExisting(dirname(path));

/** Undefined if the path does not exist. Node.js 20 throws if it leads through a file. */
function statsOf(path: string) {
  try {
    return statSync(path, { throwIfNoEntry: false });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOTDIR') return undefined;
    throw error;
  }
}

async function openBucket(
  words: string,
  environment: Environment,
  patience?: OutageOptions,
): Promise<OpenedLocation> {
  // Bucket names are matched loosely: Google allows `_`, Backblaze allows capitals, and Ceph uses
  // `tenant:bucket`.
  const match = /^s3:\/\/([A-Za-z0-9][\w.:-]+)(?:\/+(.*?))?\/*$/.exec(words);
  if (!match) {
    const action = 'use the form s3://bucket/prefix';
    throw new OrdinalError('ORD_S3', `${words} is not a valid S3 location`, { action });
  }
  const [, bucket = '', path = ''] = match;
  const { s3Client } = await import('./s3/s3-client.ts');
  const { s3Location } = await import('./s3/s3-location.ts');
  const { s3Settings } = await import('./s3/s3-settings.ts');
  const last = basename(path);
  const prefix = isBackupName(last) ? path.slice(0, -last.length).replace(/\/+$/, '') : path;
  const place = s3Location(
    s3Client(bucket, await s3Settings(environment), patience),
    prefix,
    nowMs,
  );
  return isBackupName(last) ? { place, backup: last } : { place };
}
