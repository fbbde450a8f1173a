// Pod records contain absolute paths, which are rewritten after the data directory was moved or
// copied. relocate-volumes.ts does the same for paths in the store.
import { existsSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isDiskFull } from '../../../core/base/errors.ts';
import { readDirectoryOrEmpty, readTextOrEmpty } from '../../../core/base/read-or-empty.ts';
import { readRecord, writeRecord } from '../../node/runtime/disk-record.ts';
import type { ContainerRecord } from '../../node/runtime/records.ts';
import { runtimeRecordDirectories } from './copied-process-records.ts';
import type { DataDirectory } from './data-directory.ts';

/** Stores the data directory path that the records refer to. Earlier releases did not write it. */
const placeFile = ({ runtime }: DataDirectory) => join(runtime, 'place');

/**
 * Rewrites the records for the current path. The caller must own the directory. Returns the
 * previous path, if it is known and different.
 */
export function relocateRecords(directory: DataDirectory): string | undefined {
  const { root, runtime } = directory;
  const known = readTextOrEmpty(placeFile(directory));
  if (known === root || !existsSync(runtime)) return undefined;
  const former = new Set(known === '' ? [] : [known]);
  for (const path of runtimeRecordDirectories(directory, 'c')) {
    const place = bringContainer(join(path, 'container.json'), root);
    if (place !== undefined) former.add(place);
  }
  for (const link of volumeLinks(directory)) bringLink(link, { root, former });
  try {
    writeFileSync(placeFile(directory), root, { mode: 0o600 });
  } catch (error) {
    // A full disk is ignored, because `down` must still work and the path can also be derived from
    // the records.
    if (!isDiskFull(error)) throw error;
  }
  return [...former][0];
}

/** Rewrites a container record, and returns its previous data directory if that differs. */
function bringContainer(path: string, root: string): string | undefined {
  const record = readRecord<ContainerRecord>(path);
  const { logPath = '' } = record?.config ?? {};
  const end = logPath.lastIndexOf('/nodes/ordinal-');
  const place = logPath.slice(0, end);
  if (!record || end < 0 || place === root) return undefined;
  const here = (one: string) => moved(one, place, root);
  const withLayers = ({ layers }: { readonly layers?: readonly string[] }) =>
    layers && { layers: layers.map(here) };
  const mounts = record.config.mounts.map((mount) => {
    return { ...mount, hostPath: here(mount.hostPath), ...withLayers(mount) };
  });
  const config = { ...record.config, ...withLayers(record.config), mounts, logPath: here(logPath) };
  writeRecord(path, { ...record, config });
  return place;
}

/** The symlinks that record which pods use which volumes (node/volume/volume-users.ts). */
function volumeLinks({ nodes }: DataDirectory): string[] {
  return readDirectoryOrEmpty(nodes).flatMap((node) => {
    const pods = join(nodes, node, 'pods');
    const folders = readDirectoryOrEmpty(pods).map((uid) => join(pods, uid, 'volumes'));
    return folders.flatMap((folder) =>
      readDirectoryOrEmpty(folder).map((name) => join(folder, name)),
    );
  });
}

function bringLink(
  link: string,
  { root, former }: { root: string; former: ReadonlySet<string> },
): void {
  const target = targetOf(link);
  if (target === undefined) return;
  const volumes = dirname(target);
  const isOurs = basename(volumes) === 'volumes' && basename(target).startsWith('pvc-');
  const places = isOurs ? [...former, dirname(volumes)] : [...former];
  const here = places
    .map((place) => moved(target, place, root))
    .find((candidate) => candidate !== target);
  if (here === undefined) return;
  rmSync(link);
  symlinkSync(here, link);
}

function targetOf(link: string): string | undefined {
  try {
    return readlinkSync(link);
  } catch {
    return undefined; // a directory
  }
}

/** Replaces the prefix `from` of a path with `to`. */
function moved(path: string, from: string, to: string): string {
  return path === from || path.startsWith(`${from}/`) ? `${to}${path.slice(from.length)}` : path;
}
