// A location `restic:REPOSITORY`. That repository has the descriptions and the objects, and each
// namespace has another one below it for its volumes. Pure.
import { OrdinalError } from '../../../../core/base/errors.ts';
import { isBackupName } from '../../format/backup-format.ts';
import { RESTIC } from '../../plan/restic-names.ts';

/**
 * Matches the supported restic backends. The others need a disk, a program or an SSH key that
 * helper pods lack.
 */
const REMOTE =
  /^(s3:(https?:\/\/)?[^/]+\/[^/]|rest:https?:\/\/[^/]|(azure|gs|swift):[^:]+:\/|b2:[^:])/;

export interface ResticLocation {
  /** restic's own name of the repository. */
  readonly base: string;
  readonly backup?: string;
}

/** Throws OrdinalError `ORD_RESTIC`. */
export function parseLocation(words: string): ResticLocation {
  const address = words.slice(RESTIC.length);
  // Credentials in the location are refused, because the location is printed and is recorded in pod
  // annotations.
  // A password may contain slashes.
  const credentials = /^\w+:(https?:\/\/)?[^/]*@|^(rest|s3):https?:\/\/[^/[]*:.*@/;
  if (credentials.test(address) && !address.startsWith('sftp:')) {
    const action =
      'remove them, and set RESTIC_REST_USERNAME and RESTIC_REST_PASSWORD or the AWS_… variables';
    throw new OrdinalError('ORD_RESTIC', 'the restic location contains credentials', { action });
  }
  const last = /[^/]*(?=\/*$)/.exec(address)![0];
  const backup = isBackupName(last) ? last : undefined;
  const path = backup ? address.slice(0, address.lastIndexOf(backup)) : address;
  const base = path.replace(/(?<![:/])\/+$/, '');
  if (REMOTE.test(base) && !/[\s\p{Cc}*?]/u.test(base)) return { base, ...(backup && { backup }) };
  const action =
    'use restic:s3:https://HOST/BUCKET/PATH, or an azure:, gs:, b2:, swift: or rest: repository; for a folder, omit restic:';
  const message = `${words} is not a remote restic repository that helper pods can reach`;
  throw new OrdinalError('ORD_RESTIC', message, { action });
}

export function volumeRepository(base: string, namespace: string): string {
  // The name is validated because it may come from a backup, which is untrusted input.
  if (!/^[a-z0-9][a-z0-9-]*$/.test(namespace))
    throw new OrdinalError('ORD_RESTIC', `"${namespace}" is not the name of a namespace`);
  if (/^b2:[^:]+$/.test(base)) return `${base}:volumes-${namespace}`;
  return `${base}${/[:/]$/.test(base) ? '' : '/'}volumes-${namespace}`;
}

/** Undefined unless the repository is in S3. */
export function bucketOf(repository: string) {
  const [, scheme = 'https://', host, bucket, prefix] =
    /^s3:(https?:\/\/)?([^/]+)\/([^/]+)\/(.+)$/.exec(repository) ?? [];
  return host && bucket && prefix ? { endpoint: scheme + host, bucket, prefix } : undefined;
}
