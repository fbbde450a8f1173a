// What is kept of pods names files by their whole paths. After the data directory was moved or
// copied these are brought to where it lies now. Paths in the store: settle-volumes.ts.
import { existsSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isDiskFull } from '../../../core/base/errors.ts';
import { readRecord, writeRecord } from '../../node/runtime/disk-record.ts';
import { readText } from '../../node/runtime/process-identity.ts';
import type { ContainerRecord } from '../../node/runtime/records.ts';
import { namesIn, partsOf } from './copied-traces.ts';
import type { DataDirectory } from './data-directory.ts';

/** Has the path at which the records are right. Earlier releases did not write it. */
const placeFile = ({ runtime }: DataDirectory) => join(runtime, 'place');

/**
 * Brings the records to this place; call it with the directory taken. Where the directory was
 * before, if that is known and elsewhere.
 */
export function bringRecordsHere(directory: DataDirectory): string | undefined {
  const { root, runtime } = directory;
  const known = readText(placeFile(directory));
  if (known === root || !existsSync(runtime)) return undefined;
  const former = new Set(known === '' ? [] : [known]);
  for (const path of partsOf(directory, 'c')) {
    const place = bringContainer(join(path, 'container.json'), root);
    if (place !== undefined) former.add(place);
  }
  for (const link of volumeLinks(directory)) bringLink(link, { root, former });
  try {
    writeFileSync(placeFile(directory), root, { mode: 0o600 });
  } catch (error) {
    // `down` must work on a full disk. The records themselves show where they are right.
    if (!isDiskFull(error)) throw error;
  }
  return [...former][0];
}

/** Where the record was right, if that is elsewhere. */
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

/** By them a node knows which pods have which volumes (node/volume/volume-users.ts). */
function volumeLinks({ nodes }: DataDirectory): string[] {
  return namesIn(nodes).flatMap((node) => {
    const pods = join(nodes, node, 'pods');
    const folders = namesIn(pods).map((uid) => join(pods, uid, 'volumes'));
    return folders.flatMap((folder) => namesIn(folder).map((name) => join(folder, name)));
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
  const here = places.map((place) => moved(target, place, root)).find((one) => one !== target);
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

/** The path, if it is below `from`, at the same place below `to`. */
function moved(path: string, from: string, to: string): string {
  return path === from || path.startsWith(`${from}/`) ? `${to}${path.slice(from.length)}` : path;
}
