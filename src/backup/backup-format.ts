// How a backup lies wherever it is kept: a folder of ordinary files, described in
// docs/guides/backup.md. SHA256SUMS names all others and is written last: without it there is no
// backup.
import { createHash } from 'node:crypto';
import { OrdinalError } from '../base/errors.ts';
import type { Compression, DataKind } from '../volume-copy/archive-scripts.ts';

export const SUMS_FILE = 'SHA256SUMS';
export const INFO_FILE = 'backup.yaml';
export const OBJECTS_FILE = 'objects.yaml';
/** Backups of version 0.1.0 lack it. */
export const OWNERS_FILE = 'owners.json';

export const FORMAT = 1;
/** With raw volumes, which earlier versions would leave empty. */
export const RAW_FORMAT = 2;

/** The content of backup.yaml. */
export interface BackupInfo {
  readonly format: number;
  readonly created: string;
  readonly ordinal: string;
  /** `shop/web`; absent: everything. */
  readonly set?: string;
  /** The UID of the namespace kube-system, or of the set's namespace. Older backups have none. */
  readonly cluster?: string;
  /** A backup that lists anything here is partial. */
  readonly leftOut?: readonly LeftOut[];
}

export interface LeftOut {
  readonly what: string;
  readonly reason: string;
}

/** The data of a claim: compressed, in parts. */
export interface VolumeFiles {
  readonly namespace: string;
  readonly claim: string;
  readonly kind: DataKind;
  readonly compression: Compression;
  /** In order. */
  readonly files: readonly string[];
}

/** Digests by file. */
export type Sums = ReadonlyMap<string, string>;

export const sha256 = (bytes: Buffer | string) => createHash('sha256').update(bytes).digest('hex');

/** Sorts by time: `20261221T013000.123Z-shop.web`. */
function backupName(created: string, set: string | undefined): string {
  return `${created.replace(/[-:]/g, '')}-${scopeName(set)}`;
}

/**
 * The name of a new backup. It comes after all others of its place, also if the clock was put back
 * since: the last by name is the one that is restored, and that `--keep` keeps.
 */
export function nextBackupName(
  created: string,
  set: string | undefined,
  others: readonly string[],
): string {
  const lastMs = Math.max(-Infinity, ...others.map(timeOfName));
  const ms = Math.max(Date.parse(created), lastMs + 1);
  return backupName(new Date(ms).toISOString(), set);
}

function timeOfName(name: string): number {
  const [, date = '', time = ''] = /^(\d{8})T([\d.]+Z)-/.exec(name) ?? [];
  const day = date.replace(/^(\d{4})(\d\d)/, '$1-$2-');
  return Date.parse(`${day}T${time.replace(/^(\d\d)(\d\d)/, '$1:$2:')}`) || -Infinity;
}

export const scopeName = (set: string | undefined) =>
  set === undefined ? 'all' : set.replace('/', '.');

export function isBackupName(name: string): boolean {
  return /^\d{8}T\d{6}(\.\d{3})?Z-[a-z0-9.-]+$/.test(name);
}

/** What the backup has: `all`, or `shop.web`. */
export const scopeOf = (name: string) => name.slice(name.indexOf('-') + 1);

export function partFile(
  { namespace, claim, kind, compression }: Omit<VolumeFiles, 'files'>,
  index: number,
): string {
  return `volumes/${namespace}/${claim}.${kind}.${compression}.${`${index}`.padStart(6, '0')}`;
}

/** By it the next backup knows that nothing has changed; a restore has no use for it. */
export const stateFile = ({ namespace, claim }: Pick<VolumeFiles, 'namespace' | 'claim'>) =>
  `volumes/${namespace}/${claim}.state`;

export function volumesOf(sums: Sums): VolumeFiles[] {
  const volumes = new Map<string, VolumeFiles & { files: string[] }>();
  for (const file of [...sums.keys()].toSorted()) {
    const match = /^volumes\/([^/]+)\/([^/]+)\.(tar|raw)\.(zst|gz)\.\d{6,}$/.exec(file);
    if (!match) continue;
    const [, namespace = '', claim = '', ...rest] = match;
    const [kind, compression] = rest as [DataKind, Compression];
    const key = `${namespace}/${claim}`;
    const known = volumes.get(key);
    if (known) known.files.push(file);
    else {
      const volume = { namespace, claim, kind, compression };
      volumes.set(key, { ...volume, files: [file] });
    }
  }
  return [...volumes.values()];
}

/** As `sha256sum` writes and reads them. */
export function formatSums(sums: Sums): string {
  return [...sums].map(([file, digest]) => `${digest}  ${file}\n`).join('');
}

/** Throws OrdinalError `ORD_BACKUP_DAMAGED`. */
export function parseSums(text: string, name: string): Sums {
  const lines = text.split('\n').filter((line) => line !== '');
  return new Map(
    lines.map((line) => {
      const match = /^([0-9a-f]{64}) [ *](.+)$/.exec(line);
      if (!match || (match[2] ?? '').split('/').includes('..')) throw damaged(name, SUMS_FILE);
      return [match[2] ?? '', match[1] ?? ''];
    }),
  );
}

export function damaged(name: string, file: string): OrdinalError {
  const message = `the backup ${name} is damaged: ${file} is not what was written`;
  return new OrdinalError('ORD_BACKUP_DAMAGED', message, { action: 'take another one' });
}
