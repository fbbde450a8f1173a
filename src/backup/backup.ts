// Keeps objects as YAML and the data of their claims, while everything runs.
import type { PersistentVolumeClaim } from '../api/generated/types.ts';
import { keyOf, type KubernetesObject } from '../api/meta/object.ts';
import { isDivided, type AnySet } from '../api/ordinal/any-set.ts';
import { isBlock } from '../api/storage/volume-disk.ts';
import { steadyMs, systemClock } from '../base/clock.ts';
import { OrdinalError } from '../base/errors.ts';
import { VERSION } from '../base/version.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import type { Environment } from '../client/connection/proxy.ts';
import { workOf, type Work } from '../volume-copy/work.ts';
import {
  nextBackupName,
  FORMAT,
  INFO_FILE,
  OBJECTS_FILE,
  OWNERS_FILE,
  formatSums,
  parseSums,
  RAW_FORMAT,
  scopeName,
  scopeOf,
  sha256,
  SUMS_FILE,
  type BackupInfo,
} from './backup-format.ts';
import type { BackupPlace } from './backup-place.ts';
import { backUpFromSnapshots } from './backup-snapshots.ts';
import { backUpWithoutSnapshots } from './backup-stopped.ts';
import { byNamespace } from './claim-users.ts';
import { fieldOwners } from './field-owners.ts';
import { groupKindOf, portable } from './kept-objects.ts';
import { openPlace } from './open-place.ts';
import { namedObjects } from './operated-objects.ts';
import type { Earlier, PartWriterOptions } from './part-writer.ts';
import { readObjects } from './read-objects.ts';
import { readSetName, setKeyOf, type SetName } from './set-name.ts';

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
  const [beganMs, startMs] = [systemClock.now(), steadyMs(systemClock)];
  const created = new Date(beganMs).toISOString();
  const setKey = set && setKeyOf(set);
  const info: BackupInfo = {
    format: objects.some((object) => hasData(object) && isBlock(object)) ? RAW_FORMAT : FORMAT,
    created,
    ordinal: VERSION,
    ...(setKey === undefined ? {} : { set: setKey }),
  };
  const scope = scopeName(setKey);
  const name = nextBackupName(created, setKey, await place.list());
  const backUpVolumes = options.withoutSnapshots ? backUpWithoutSnapshots : backUpFromSnapshots;
  const wanted = { cluster, info, objects, name, scope, backUpVolumes };
  const written = await writeBackup(place, { ...wanted, ...work });
  const seconds = (steadyMs(systemClock) - startMs) / 1000;
  if (keep !== undefined) await removeOld(place, scope, keep);
  return { name, objects: objects.length, ...written, seconds };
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

interface Wanted extends Work {
  readonly cluster: OpenCluster;
  readonly info: BackupInfo;
  readonly objects: readonly KubernetesObject[];
  readonly name: string;
  readonly scope: string;
  readonly backUpVolumes: typeof backUpFromSnapshots;
}

async function writeBackup(
  place: BackupPlace,
  { cluster, info, objects, name, scope, backUpVolumes, ...work }: Wanted,
): Promise<PartWriterOptions['written']> {
  const { encodeYaml } = await import('../apiserver/wire/yaml-writer.ts');
  const earlier = await lastBackup(place, scope);
  work.signal.throwIfAborted();
  const draft = await place.create(name);
  const sums = new Map<string, string>();
  const written = { bytes: 0, newBytes: 0 };
  const write = async (file: string, text: string) => {
    sums.set(file, sha256(text));
    await draft.write(file, Buffer.from(text));
  };
  try {
    await write(INFO_FILE, encodeYaml(info));
    const documents = objects.map((object) => encodeYaml(portable(object)));
    await write(OBJECTS_FILE, documents.join('---\n'));
    await write(OWNERS_FILE, JSON.stringify(fieldOwners(objects)));
    const output = { draft, earlier, sums, written };
    for (const claims of byNamespace(objects.filter(hasData))) {
      await backUpVolumes(cluster, { claims, objects, output }, work);
    }
    work.signal.throwIfAborted();
    await draft.finish(Buffer.from(formatSums(sums)));
    return written;
  } catch (error) {
    await draft.abandon();
    throw error;
  }
}

const isDividedSet = (object: KubernetesObject) =>
  object.kind === 'OrdinalSet' && isDivided(object as AnySet);

function hasData(object: KubernetesObject): object is PersistentVolumeClaim {
  if (groupKindOf(object) !== '/PersistentVolumeClaim') return false;
  return (object as PersistentVolumeClaim).status?.phase === 'Bound';
}

async function lastBackup(place: BackupPlace, scope: string): Promise<Earlier | undefined> {
  const last = (await place.list()).findLast((name) => scopeOf(name) === scope);
  if (last === undefined) return undefined;
  const text = await place.read(last, SUMS_FILE);
  if (!text) return undefined;
  const sums = parseSums(text.toString(), last);
  const files = new Map([...sums].map(([file, digest]) => [digest, file]));
  return { place, backup: last, sums, files };
}

async function removeOld(place: BackupPlace, scope: string, keep: number): Promise<void> {
  const names = (await place.list()).filter((name) => scopeOf(name) === scope);
  for (const name of names.slice(0, -keep)) await place.remove(name);
}
