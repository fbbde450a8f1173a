// The volumes in a data directory whose server does not run: what `down --wipe` is about to remove.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { persistentVolumes } from '../../../core/api/resources.ts';
import { isLocallyProvisioned } from '../../../core/api/storage/volume-disk.ts';
import { listObjects } from '../../apiserver/registry/object-store.ts';
import { createDiskStore } from '../../storage/disk-store.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import { lockIdentities } from '../process/known-process.ts';

/** The maximum number of volumes listed by name. */
const NAMES_MAX = 20;

/** `3 volumes: default/data-web-0 (1Gi), …`; undefined: there are none. */
export async function describeVolumes(directory: DataDirectory): Promise<string | undefined> {
  const volumes = await readVolumes(directory).catch(() => undefined);
  // Falls back to the volumes' file names if the store is unreadable or was in memory.
  const names = volumes?.map(nameWithSize) ?? diskNames(directory.volumes);
  if (names.length === 0) return undefined;
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '';
  const count = `${names.length} ${names.length === 1 ? 'volume' : 'volumes'}`;
  return `${count}: ${names.slice(0, NAMES_MAX).join(', ')}${more}`;
}

async function readVolumes(directory: DataDirectory): Promise<PersistentVolume[] | undefined> {
  if (!existsSync(directory.store)) return undefined;
  const store = createDiskStore({ directory: directory.store, identities: lockIdentities });
  await store.start();
  try {
    return listObjects(store, persistentVolumes, '').filter(isLocallyProvisioned);
  } finally {
    await store.stop();
  }
}

function nameWithSize({ metadata, spec }: PersistentVolume): string {
  const { namespace, name } = spec?.claimRef ?? {};
  const claim = name === undefined ? (metadata.name ?? '') : `${namespace}/${name}`;
  return `${claim} (${spec?.capacity?.['storage']})`;
}

function diskNames(folder: string): string[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder)
    .filter((name) => /^pvc-[0-9a-f-]+(\.disk)?$/.test(name))
    .map((name) => join(folder, name));
}
