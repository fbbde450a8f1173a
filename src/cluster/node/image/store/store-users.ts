// Tracks the clusters that share a store, so that one does not remove an image that another's
// containers use. Each cluster has a folder in the store.
import {
  existsSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { imagesInUse, type ImageUser } from '../../runtime/images-in-use.ts';
import { ownIdentity } from '../../runtime/process-identity.ts';
import { digestOf } from '../digest.ts';
import { digestName, isDigest } from './digest.ts';
import { readRecords } from './image-records.ts';
import { CLUSTERS_DIRECTORY } from './store-context.ts';
import { listDirectoryIfExists } from './workspace.ts';

/** Where a cluster has the records of its containers. */
interface Cluster {
  readonly runtimeDirectory: string;
  /**
   * The boot and PID namespace in which `runtimeDirectory` is valid. That path may not exist in
   * another container.
   */
  readonly seenFrom: string;
}

const CLUSTER = 'cluster.json';

/**
 * A cluster whose directory we cannot see counts as deleted after this long without a heartbeat.
 */
const SILENT_MS_MAX = 7 * 24 * 3_600_000;

/**
 * Registers a cluster as a user of the store, or renews its heartbeat. Call this before creating
 * containers from the store's images, and then every few days.
 */
export function registerCluster(store: string, runtimeDirectory: string, nowMs: number): void {
  const folder = folderOf(store, runtimeDirectory);
  const file = join(folder, CLUSTER);
  const text = JSON.stringify({ runtimeDirectory, seenFrom: viewpoint() } satisfies Cluster);
  if (readText(file) === text) return utimesSync(file, nowMs / 1000, nowMs / 1000);
  mkdirSync(folder, { recursive: true });
  writeFileSync(file, text);
}

/** Marks an image as in use, for clusters that cannot read this cluster's container records. */
export function markImageInUse(store: string, runtimeDirectory: string, image: string): void {
  const file = join(folderOf(store, runtimeDirectory), digestName(image));
  if (!existsSync(file)) writeFileSync(file, '');
}

/** The users of each image ID in all clusters. It also unregisters deleted clusters. */
export function imageUsers(store: string, nowMs: number): Map<string, ImageUser[]> {
  const all = new Map<string, ImageUser[]>();
  for (const name of listDirectoryIfExists(join(store, CLUSTERS_DIRECTORY))) {
    for (const [used, users] of usersIn(join(store, CLUSTERS_DIRECTORY, name), nowMs)) {
      for (const id of imagesWith(used, store)) all.set(id, [...(all.get(id) ?? []), ...users]);
    }
  }
  return all;
}

/** Resolves an image ID, or a layer's short name, to image IDs. */
function imagesWith(used: string, directory: string): string[] {
  if (isDigest(used)) return [used];
  const all = readRecords({ directory });
  return all.filter(({ lower }) => lower.includes(used)).map(({ id }) => id);
}

function usersIn(folder: string, nowMs: number): Map<string, ImageUser[]> {
  const cluster = readCluster(folder);
  if (cluster && existsSync(cluster.runtimeDirectory)) return imagesInUse(cluster.runtimeDirectory);
  const writtenMs = statSync(join(folder, CLUSTER), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (cluster?.seenFrom !== viewpoint() && nowMs - writtenMs < SILENT_MS_MAX) {
    const ids = listDirectoryIfExists(folder).map((name) => name.replace('-', ':'));
    const pod = 'a pod of another container';
    return new Map(ids.filter(isDigest).map((id) => [id, [{ pod, image: id }]]));
  }
  rmSync(folder, { recursive: true, force: true });
  return new Map();
}

function folderOf(store: string, runtimeDirectory: string): string {
  return join(store, CLUSTERS_DIRECTORY, digestName(digestOf(runtimeDirectory)));
}

function readCluster(folder: string): Cluster | undefined {
  try {
    return JSON.parse(readText(join(folder, CLUSTER)) ?? '') as Cluster;
  } catch {
    return undefined;
  }
}

function readText(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}

/**
 * Identifies this process's view of the file system by its boot and PID namespace. A container has
 * its own view and its own PID namespace.
 */
function viewpoint(): string {
  return `${ownIdentity().bootId} ${readlinkSync('/proc/self/ns/pid')}`;
}
