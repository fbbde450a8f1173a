// Stores one backup: its objects, the data of its volumes and its description.
import type { KubernetesObject } from '../api/meta/object.ts';
import { isBlock } from '../api/storage/volume-disk.ts';
import { systemClock } from '../base/clock.ts';
import { VERSION } from '../base/version.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import type { Work } from '../volume-copy/work.ts';
import { FORMAT, formatSums, INFO_FILE, nextBackupName, OBJECTS_FILE } from './backup-format.ts';
import { OWNERS_FILE, parseSums, RAW_FORMAT, scopeName, scopeOf } from './backup-format.ts';
import { sha256, SUMS_FILE, type BackupInfo, type LeftOut } from './backup-format.ts';
import type { BackupPlace } from './backup-place.ts';
import { clusterIdOf } from './cluster-id.ts';
import { fieldOwners } from './field-owners.ts';
import { groupKindOf, portable } from './kept-objects.ts';
import type { Earlier, PartWriterOptions, Written } from './part-writer.ts';
import { removeOld } from './remove-old.ts';

export interface BackupContent {
  readonly objects: readonly KubernetesObject[];
  readonly leftOut: readonly LeftOut[];
}

export interface NewBackup {
  readonly cluster: OpenCluster;
  /** As in `BackupInfo`; undefined for a backup of everything. */
  readonly set: string | undefined;
  /** How many backups of the same set and cluster remain afterwards. */
  readonly keep: number | undefined;
  /** Writes the data of the volumes to `output`, and returns what else the backup contains. */
  collect(output: PartWriterOptions): Promise<BackupContent>;
}

/** If it throws, nothing of the new backup is left in the place. */
export async function writeBackup(
  place: BackupPlace,
  { cluster, set, keep, collect }: NewBackup,
  work: Work,
): Promise<Written & { readonly name: string }> {
  const { encodeYaml } = await import('../apiserver/wire/yaml-writer.ts');
  const created = new Date(systemClock.now()).toISOString();
  const clusterId = await clusterIdOf(cluster.client, set?.split('/')[0]);
  const scope = scopeName(set);
  const name = nextBackupName(created, set, await place.list());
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
    const { objects, leftOut } = await collect({ draft, earlier, sums, written });
    const info: BackupInfo = {
      format: objects.some(isRawClaim) ? RAW_FORMAT : FORMAT,
      created,
      ordinal: VERSION,
      ...(set === undefined ? {} : { set }),
      ...(clusterId === undefined ? {} : { cluster: clusterId }),
      ...(leftOut.length === 0 ? {} : { leftOut }),
    };
    await write(INFO_FILE, encodeYaml(info));
    await write(OBJECTS_FILE, objects.map((object) => encodeYaml(portable(object))).join('---\n'));
    await write(OWNERS_FILE, JSON.stringify(fieldOwners(objects)));
    work.signal.throwIfAborted();
    await draft.finish(Buffer.from(formatSums(sums)));
  } catch (error) {
    await draft.abandon();
    throw error;
  }
  if (keep !== undefined) await removeOld(place, scope, keep);
  return { name, ...written };
}

const isRawClaim = (object: KubernetesObject) =>
  groupKindOf(object) === '/PersistentVolumeClaim' && isBlock(object);

async function lastBackup(place: BackupPlace, scope: string): Promise<Earlier | undefined> {
  const last = (await place.list()).findLast((name) => scopeOf(name) === scope);
  if (last === undefined) return undefined;
  const text = await place.read(last, SUMS_FILE);
  if (!text) return undefined;
  const sums = parseSums(text.toString(), last);
  const files = new Map([...sums].map(([file, digest]) => [digest, file]));
  return { place, backup: last, sums, files };
}
