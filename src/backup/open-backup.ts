// Opens the backup that a restore, a plan or a verification is about.
import { ignoring, isForbidden } from '../api/meta/status-error.ts';
import { LINK_SECRETS, readLink } from '../api/multicluster/link-secret.ts';
import { secrets } from '../api/resources.ts';
import { OrdinalError } from '../base/errors.ts';
import type { Environment } from '../client/connection/proxy.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import type { Work } from '../volume-copy/work.ts';
import { scopeName, scopeOf } from './backup-format.ts';
import { openPlace, type OpenPlace } from './open-place.ts';
import { listBackups, readBackup, type ReadBackup } from './read-backup.ts';
import { readSetName, setKeyOf, type SetName } from './set-name.ts';

export interface BackupSource extends Partial<Work> {
  /** A target of `backup`, for its latest backup, or one backup in it. */
  readonly from: string;
  /** `sts/web`, or nothing for all that the backup contains. */
  readonly set?: string | undefined;
  /** As `process.env`: has the address and the credentials of S3. */
  readonly environment?: Environment;
}

export interface OpenBackup {
  readonly backup: ReadBackup;
  readonly set: SetName | undefined;
}

export async function openBackup(cluster: OpenCluster, source: BackupSource): Promise<OpenBackup> {
  const set = source.set === undefined ? undefined : await readSetName(source.set, cluster);
  const open = await openPlace(source.from, source.environment ?? {});
  const read = (place: OpenPlace, scope?: string) => readBackup(place, scope);
  const latest = await read(open, set && (await scopeIn(open, set)));
  const name = await nameForThisCluster(cluster, open, latest);
  return { backup: name === latest.name ? latest : await read({ ...open, backup: name }), set };
}

/** The set `shop` or `shop-rack1` may be in the backup of an operator's object `shop`. */
async function scopeIn({ place, backup }: OpenPlace, set: SetName): Promise<string> {
  const own = scopeName(setKeyOf(set));
  if (backup !== undefined || set.custom) return own;
  const scopes = (await place.list()).map(scopeOf);
  const isOfOwner = (scope: string) => {
    const [namespace, _kind, name] = scope.split('.');
    return namespace === set.namespace && !!name && `${set.name}-`.startsWith(`${name}-`);
  };
  return scopes.includes(own) ? own : (scopes.findLast(isOfOwner) ?? own);
}

/**
 * The clusters of a divided set may share a target. After a disaster they have new UIDs, so their
 * backups are told apart by the names that the links give them.
 */
async function nameForThisCluster(
  cluster: OpenCluster,
  { place, backup: named }: OpenPlace,
  latest: ReadBackup,
): Promise<string> {
  const from = latest.info.divided?.[0]?.cluster;
  if (from === undefined || named !== undefined) return latest.name;
  const latestOf = new Map<string, string>();
  for (const { name, info } of await listBackups(place)) {
    const part = info?.divided?.[0];
    if (part && scopeOf(name) === scopeOf(latest.name)) latestOf.set(part.cluster, name);
  }
  const ownName = await linkNameOf(cluster);
  if (ownName === from || latestOf.size <= 1) return latest.name;
  const own = ownName && latestOf.get(ownName);
  if (own) return own;
  const message = 'the source has backups of a set from several clusters, each with other members';
  const choices = [...latestOf].map(([context, name]) => `${name} of ${context}`).join(', ');
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action: `name one of them: ${choices}` });
}

/** What the linked clusters call this one; undefined without links, or if they are hidden. */
async function linkNameOf({ client }: OpenCluster): Promise<string | undefined> {
  const list = await client.resource(secrets).list(LINK_SECRETS).catch(ignoring(isForbidden));
  return list?.items.flatMap((secret) => readLink(secret) ?? [])[0]?.ownName;
}

/** A partial backup is never restored silently. */
export function warnOfGaps({ name, info }: ReadBackup, { warn }: Work): void {
  for (const { what, reason } of info.leftOut ?? []) {
    warn(`the backup ${name} is partial; it lacks ${what}: ${reason}`);
  }
  for (const { what, reason } of info.notes ?? []) {
    if (what.startsWith('rollout of ')) warn(`${what}: ${reason}`);
  }
}
