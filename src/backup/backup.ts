// Keeps objects as YAML and the data of their claims, while everything runs.
import type { PersistentVolumeClaim } from '../api/generated/types.ts';
import { keyOf, type KubernetesObject } from '../api/meta/object.ts';
import { isDivided, type AnySet } from '../api/ordinal/any-set.ts';
import { steadyMs, systemClock } from '../base/clock.ts';
import { OrdinalError } from '../base/errors.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import type { Environment } from '../client/connection/proxy.ts';
import { workOf, type Work } from '../volume-copy/work.ts';
import { backUpFromSnapshots } from './backup-snapshots.ts';
import { backUpWithoutSnapshots } from './backup-stopped.ts';
import { byNamespace } from './claim-users.ts';
import { groupKindOf } from './kept-objects.ts';
import { openPlace } from './open-place.ts';
import { namedObjects } from './operated-objects.ts';
import { readObjects } from './read-objects.ts';
import { readSetName, setKeyOf, type SetName } from './set-name.ts';
import { writeBackup, type NewBackup } from './write-backup.ts';

export interface BackupOptions extends Partial<Work> {
  /** A file, a folder, or `s3://bucket/prefix`. */
  readonly to: string;
  /** `sts/web`, `cassandra/shop`, or nothing for everything. */
  readonly set?: string | undefined;
  /** Of the backups of the same things, so many stay. */
  readonly keep?: number | undefined;
  /** Stop one member at a time to copy its volumes, instead of taking snapshots. */
  readonly withoutSnapshots?: boolean | undefined;
  /** As `process.env`: has the address and the credentials of S3. */
  readonly environment?: Environment;
}

export interface BackupResult {
  readonly name: string;
  readonly objects: number;
  /** Of the volumes' data, compressed. */
  readonly bytes: number;
  /** Of those, what no earlier backup had. */
  readonly newBytes: number;
  readonly seconds: number;
}

/** Throws OrdinalError, with nothing left behind. */
export async function backup(cluster: OpenCluster, options: BackupOptions): Promise<BackupResult> {
  const { to: target, set: words, keep, environment = {} } = options;
  const work = workOf(options);
  const set = words === undefined ? undefined : await readSetName(words, cluster);
  const { place, backup: named } = await openPlace(target, environment);
  if (named !== undefined) {
    const action = 'name the place where backups are kept: they get their names by themselves';
    throw new OrdinalError('ORD_BACKUP_NAME', `${target} is one backup`, { action });
  }
  const objects = await wantedObjects(cluster, set);
  for (const one of objects.filter(isDividedSet)) {
    work.warn(`${keyOf(one)} has members in other clusters: their data need a backup made there`);
  }
  const startMs = steadyMs(systemClock);
  const backUpVolumes = options.withoutSnapshots ? backUpWithoutSnapshots : backUpFromSnapshots;
  const collect: NewBackup['collect'] = async (output) => {
    for (const claims of byNamespace(objects.filter(hasData))) {
      await backUpVolumes(cluster, { claims, objects, output }, work);
    }
    return { objects, leftOut: [] };
  };
  const written = await writeBackup(
    place,
    { cluster, set: set && setKeyOf(set), keep, collect },
    work,
  );
  const seconds = (steadyMs(systemClock) - startMs) / 1000;
  return { ...written, objects: objects.length, seconds };
}

async function wantedObjects(
  { client }: OpenCluster,
  set: SetName | undefined,
): Promise<KubernetesObject[]> {
  if (!set) return await readObjects(client);
  const objects = namedObjects(await readObjects(client, set), set);
  if (objects.length > 0) return objects;
  const message = `there is no ${set.kind} ${set.name} in namespace ${set.namespace}`;
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action: 'see `kubectl get sts -A`' });
}

const isDividedSet = (object: KubernetesObject) =>
  object.kind === 'OrdinalSet' && isDivided(object as AnySet);

function hasData(object: KubernetesObject): object is PersistentVolumeClaim {
  if (groupKindOf(object) !== '/PersistentVolumeClaim') return false;
  return (object as PersistentVolumeClaim).status?.phase === 'Bound';
}
