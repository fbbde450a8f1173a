// Which clusters use a store, and which images their containers need: several may share one, and
// what a pod of one runs from must not be removed by another. Each has a folder in the store.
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
import { digestName, isDigest, sha256 } from './digest.ts';
import { readRecords } from './image-records.ts';
import { USERS } from './store-context.ts';
import { namesIn } from './workspace.ts';

/** Where a cluster has the records of its containers. */
interface Cluster {
  readonly runtimeDirectory: string;
  /** From where it was seen there: another container of this machine may not have that folder. */
  readonly seenFrom: string;
}

const CLUSTER = 'cluster.json';

/** A cluster that we can't see, and that gave no sign of life for so long, is gone. */
const SILENT_MS_MAX = 7 * 24 * 3_600_000;

/** To be called before containers are made of images of the store, and every few days. */
export function registerCluster(store: string, runtimeDirectory: string, nowMs: number): void {
  const folder = folderOf(store, runtimeDirectory);
  const file = join(folder, CLUSTER);
  const text = JSON.stringify({ runtimeDirectory, seenFrom: viewpoint() } satisfies Cluster);
  if (readText(file) === text) return utimesSync(file, nowMs / 1000, nowMs / 1000);
  mkdirSync(folder, { recursive: true });
  writeFileSync(file, text);
}

/** For those that can't read the records of this cluster: its containers need the image. */
export function noteUse(store: string, runtimeDirectory: string, image: string): void {
  const file = join(folderOf(store, runtimeDirectory), digestName(image));
  if (!existsSync(file)) writeFileSync(file, '');
}

/** By image id, who uses it, in all clusters. Forgets those that are gone. */
export function imageUsers(store: string, nowMs: number): Map<string, ImageUser[]> {
  const all = new Map<string, ImageUser[]>();
  for (const name of namesIn(join(store, USERS))) {
    for (const [used, users] of usersIn(join(store, USERS, name), nowMs)) {
      for (const id of imagesWith(used, store)) all.set(id, [...(all.get(id) ?? []), ...users]);
    }
  }
  return all;
}

/** An image by its id; those with a layer by its short name. */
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
    const ids = namesIn(folder).map((name) => name.replace('-', ':'));
    const pod = 'a pod of another container';
    return new Map(ids.filter(isDigest).map((id) => [id, [{ pod, image: id }]]));
  }
  rmSync(folder, { recursive: true, force: true });
  return new Map();
}

function folderOf(store: string, runtimeDirectory: string): string {
  return join(store, USERS, digestName(sha256(runtimeDirectory)));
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

/** Containers have PID namespaces of their own, and with them mostly other files. */
function viewpoint(): string {
  return `${ownIdentity().bootId} ${readlinkSync('/proc/self/ns/pid')}`;
}
