// Stores images and names as small files that are replaced atomically. Each name has its own file,
// so no lock is needed. The timestamp of an image's file is its last use.
import {
  closeSync,
  fsyncSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { readRecord } from '../../runtime/disk-record.ts';
import { digestOf } from '../digest.ts';
import { digestName, isDigest } from './digest.ts';
import { parseImageConfig, type ImageConfig } from './image-config.ts';
import { IMAGES, IMAGE_NAMES_DIRECTORY, type StoreContext } from './store-context.ts';
import { listDirectoryIfExists, type Workspace } from './workspace.ts';

type Place = Pick<StoreContext, 'directory'>;

/** The stored form of an image. */
export interface ImageRecord {
  /** Digest of the configuration. */
  readonly id: string;
  /** The configuration as it came. */
  readonly config: string;
  readonly manifestDigest?: string;
  readonly sizeBytes: number;
  /** The names of its layer directories, including flattened ones. */
  readonly layers: readonly string[];
  /** The overlay's lower directories, top first and relative to the store. */
  readonly lower: readonly string[];
  /** True if it was loaded by hand, so that it cannot be pulled again. */
  readonly isLoaded?: boolean;
}

interface NameRecord {
  /** `docker.io/library/postgres:17` or `docker.io/library/postgres@sha256:…` */
  readonly name: string;
  /** Image id. */
  readonly image: string;
}

export interface StoredImage {
  /** Digest of its configuration: `sha256:…`. */
  readonly id: string;
  readonly config: ImageConfig;
  readonly manifestDigest: string | undefined;
  /** `docker.io/library/postgres:17` */
  readonly references: readonly string[];
  /** `docker.io/library/postgres@sha256:…` */
  readonly repoDigests: readonly string[];
  /** The unpacked size of its layers. */
  readonly sizeBytes: number;
  /** Milliseconds since 1970. */
  readonly lastUsedAt: number;
  /**
   * The absolute paths for the `lowerdir` of an overlay, top layer first. The list is never empty.
   */
  readonly lowerDirectories: readonly string[];
}

export function imageFile({ directory }: Place, id: string): string {
  return join(directory, IMAGES, `${digestName(id)}.json`);
}

/** Replaces a file atomically and durably, through a temporary file in the workspace. */
export function writeJsonAtomically(workspace: Workspace, path: string, value: unknown): void {
  const temporary = join(workspace.path, 'record');
  writeFileSync(temporary, JSON.stringify(value), { mode: 0o600, flush: true });
  renameSync(temporary, path);
  const directory = openSync(dirname(path), 'r');
  fsyncSync(directory);
  closeSync(directory);
}

/** Gives an image a name, which another image may have had. */
export function putName(
  context: StoreContext,
  workspace: Workspace,
  { name, image }: NameRecord,
): void {
  writeJsonAtomically(workspace, nameFile(context, name), { name, image });
}

export function dropName(context: StoreContext, name: string): void {
  rmSync(nameFile(context, name), { force: true });
}

/** All names, with the ids of their images. */
export function readNames({ directory }: Place): Map<string, string> {
  const records = listDirectoryIfExists(join(directory, IMAGE_NAMES_DIRECTORY)).flatMap(
    (file) => readRecord<NameRecord>(join(directory, IMAGE_NAMES_DIRECTORY, file)) ?? [],
  );
  return new Map(records.map(({ name, image }) => [name, image]));
}

/** The id of the image that is meant by a name, a name with a digest, or an id. */
export function imageIdOf(context: Place, reference: string): string | undefined {
  const id = /^[0-9a-f]{64}$/.test(reference) ? `sha256:${reference}` : reference;
  if (isDigest(id)) return id;
  return readRecord<NameRecord>(nameFile(context, withoutTagIfDigest(reference)))?.image;
}

/** Drops the tag of `name:tag@digest`. */
export function withoutTagIfDigest(reference: string): string {
  return reference.replace(/:[^:/@]+@/, '@');
}

export function readImage(
  context: Place,
  id: string,
  names: ReadonlyMap<string, string> = readNames(context),
): StoredImage | undefined {
  const file = imageFile(context, id);
  const record = readRecord<ImageRecord>(file);
  if (!record) return undefined;
  const own = [...names].filter(([, image]) => image === id).map(([name]) => name);
  return {
    id,
    config: parseImageConfig(record.config).config,
    manifestDigest: record.manifestDigest,
    references: own.filter((name) => !name.includes('@')).sort(),
    repoDigests: own.filter((name) => name.includes('@')).sort(),
    sizeBytes: record.sizeBytes,
    lastUsedAt: lastUsedAt(file),
    lowerDirectories: record.lower.map((path) => join(context.directory, path)),
  };
}

/** All image records with their last use, for garbage collection. */
export function readRecords(context: Place): (ImageRecord & { lastUsedAt: number })[] {
  return listDirectoryIfExists(join(context.directory, IMAGES)).flatMap((name) => {
    const file = join(context.directory, IMAGES, name);
    const record = readRecord<ImageRecord>(file);
    return record ? [{ ...record, lastUsedAt: lastUsedAt(file) }] : [];
  });
}

export function touchImage(context: StoreContext, id: string): void {
  const seconds = context.clock.now() / 1000;
  utimesSync(imageFile(context, id), seconds, seconds);
}

function lastUsedAt(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

function nameFile({ directory }: Place, name: string): string {
  return join(directory, IMAGE_NAMES_DIRECTORY, `${digestName(digestOf(name))}.json`);
}
