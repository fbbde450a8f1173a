// Stores the registry's images as files: `blobs/DIGEST`, `uploads/ID`,
// `repositories/NAME/manifests/DIGEST` and `repositories/NAME/tags/TAG`. All clusters of a user
// share these files, so each change is one atomic rename.
import { createHash, randomUUID } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import {
  mkdir,
  open,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  utimes,
  writeFile,
  statfs,
} from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { formatBinary } from '../../../core/api/meta/byte-size.ts';
import { systemErrorCode } from '../../../core/base/errors.ts';
import type { DataDirectory } from '../directory/data-directory.ts';

export interface Manifest {
  readonly digest: string;
  readonly mediaType: string;
  readonly content: Buffer;
}

/** Resolves with undefined if the file does not exist. */
function unlessMissing<T>(work: Promise<T>): Promise<T | undefined> {
  return work.catch((error: unknown) => {
    if (systemErrorCode(error) === 'ENOENT') return undefined;
    throw error;
  });
}

const namesIn = async (folder: string) => ((await unlessMissing(readdir(folder))) ?? []).toSorted();

export const digestOf = (content: Buffer, algorithm = 'sha256'): string =>
  `${algorithm}:${createHash(algorithm).update(content).digest('hex')}`;

export const isDigest = (text: string): boolean =>
  /^sha(256:[0-9a-f]{64}|512:[0-9a-f]{128})$/.test(text);

/** The digests that a manifest or index requires in this registry. Throws for other content. */
export function referencedDigests(content: Buffer): string[] {
  type Part = { readonly digest: string; readonly urls?: unknown };
  const all = JSON.parse(content.toString()) as {
    config?: Part;
    layers?: Part[];
    manifests?: Part[];
  };
  const parts = all.manifests ?? [all.config as Part, ...(all.layers ?? [])];
  const digests = parts.filter(({ urls }) => !urls).map(({ digest }) => digest);
  if (!digests.every(isDigest)) throw new Error('it contains an invalid digest');
  return digests;
}

/**
 * `blobBytes` limits the size of a layer, as hosted registries do. `reserveBytes` is the disk space
 * that uploads must leave free for the cluster's store.
 */
const LIMITS = { blobBytes: 10 * 2 ** 30, reserveBytes: 2 ** 30 };

export class UploadTooLarge extends Error {
  override name = 'UploadTooLarge';
}

/** Callers must validate names, tags, digests and IDs, because they become parts of paths. */
export class PushedImages {
  readonly #root: string;
  readonly #limits: typeof LIMITS;

  constructor({ images }: Pick<DataDirectory, 'images'>, limits = LIMITS) {
    this.#root = join(images, 'registry');
    this.#limits = limits;
  }

  blobPath(digest: string): string {
    return join(this.#root, 'blobs', digest);
  }

  /**
   * Returns a blob's size, or undefined if it is missing. Also updates the blob's timestamp to
   * protect it from pruning, because the client may be pushing an image that uses the blob.
   */
  async blobSize(digest: string): Promise<number | undefined> {
    const now = new Date();
    await utimes(this.blobPath(digest), now, now).catch(() => {});
    return (await unlessMissing(stat(this.blobPath(digest))))?.size;
  }

  async beginUpload(): Promise<string> {
    const id = randomUUID();
    await mkdir(dirname(this.#upload(id)), { recursive: true, mode: 0o700 });
    await writeFile(this.#upload(id), '');
    return id;
  }

  async uploadSize(id: string): Promise<number | undefined> {
    return (await unlessMissing(stat(this.#upload(id))))?.size;
  }

  /** Throws UploadTooLarge, after it has deleted the upload. */
  async append(id: string, request: Readable): Promise<void> {
    const { bavail, bsize } = await statfs(this.#root);
    const limits = this.#limits;
    let blobRoom = limits.blobBytes - ((await this.uploadSize(id)) ?? 0);
    let diskRoom = bavail * bsize - limits.reserveBytes;
    // Exceeding a limit does not destroy the request, so that the client still receives the error
    // response.
    async function* limited() {
      for await (const chunk of request.iterator({
        destroyOnReturn: false,
      }) as AsyncIterable<Buffer>) {
        if ((blobRoom -= chunk.length) < 0)
          throw new UploadTooLarge(
            `a layer must not be larger than ${formatBinary(limits.blobBytes)}`,
          );
        if ((diskRoom -= chunk.length) < 0)
          throw new UploadTooLarge(
            `the upload would leave less than ${formatBinary(limits.reserveBytes)} of disk space; run \`ordinal image prune\``,
          );
        yield chunk;
      }
    }
    try {
      await pipeline(limited, createWriteStream(this.#upload(id), { flags: 'a' }));
    } catch (error) {
      if (error instanceof UploadTooLarge) await this.cancelUpload(id);
      throw error;
    }
  }

  /** Returns false and discards the upload if its digest does not match. */
  async finishUpload(id: string, digest: string): Promise<boolean> {
    const [algorithm = '', hex] = digest.split(':');
    const hash = createHash(algorithm);
    for await (const chunk of createReadStream(this.#upload(id))) hash.update(chunk as Buffer);
    const isRight = hash.digest('hex') === hex;
    await (isRight ? this.#place(id, this.blobPath(digest)) : this.cancelUpload(id));
    return isRight;
  }

  async cancelUpload(id: string): Promise<void> {
    await rm(this.#upload(id), { force: true });
  }

  async putManifest(name: string, tag: string | undefined, manifest: Manifest): Promise<void> {
    await this.#write(this.blobPath(manifest.digest), manifest.content);
    await this.#write(this.#link(name, manifest.digest), manifest.mediaType);
    if (tag !== undefined) await this.#write(this.#link(name, tag), manifest.digest);
  }

  /** Reads a manifest by tag or digest. */
  async manifest(name: string, reference: string): Promise<Manifest | undefined> {
    const read = (link: string) => unlessMissing(readFile(this.#link(name, link), 'utf8'));
    const digest = isDigest(reference) ? reference : await read(reference);
    const mediaType = digest && (await read(digest));
    const content = digest && mediaType && (await unlessMissing(readFile(this.blobPath(digest))));
    return digest && mediaType && content ? { digest, mediaType, content } : undefined;
  }

  /** Removes a tag, or a manifest with its tags. */
  async remove(name: string, reference: string): Promise<void> {
    for (const tag of await this.tags(name)) {
      if ((await this.manifest(name, tag))?.digest === reference) await this.remove(name, tag);
    }
    await rm(this.#link(name, reference), { force: true });
  }

  tags(name: string): Promise<string[]> {
    return namesIn(join(this.#repository(name), 'tags'));
  }

  digests(name: string): Promise<string[]> {
    return namesIn(join(this.#repository(name), 'manifests'));
  }

  async repositories(): Promise<string[]> {
    const folders = await namesIn(join(this.#root, 'repositories'));
    return folders.map((folder) => folder.replaceAll('+', '/')).toSorted();
  }

  /**
   * Removes uploads and blobs that are not in `kept`, unless touched since `sinceMs`. Returns the
   * bytes freed.
   */
  async sweep(kept: ReadonlySet<string>, sinceMs: number): Promise<number> {
    let freed = 0;
    for (const folder of ['blobs', 'uploads']) {
      for (const name of await namesIn(join(this.#root, folder))) {
        const path = join(this.#root, folder, name);
        const found = kept.has(name) ? undefined : await unlessMissing(stat(path));
        if (!found || found.mtimeMs > sinceMs) continue;
        await rm(path, { force: true });
        freed += found.size;
      }
    }
    for (const name of await this.repositories()) {
      for (const digest of await this.digests(name)) {
        if (!(await this.manifest(name, digest))) await this.remove(name, digest);
      }
      if ((await this.digests(name)).length === 0)
        await rm(this.#repository(name), { recursive: true });
    }
    return freed;
  }

  #upload(id: string): string {
    return join(this.#root, 'uploads', id);
  }

  #repository(name: string): string {
    return join(this.#root, 'repositories', name.replaceAll('/', '+'));
  }

  #link(name: string, reference: string): string {
    return join(this.#repository(name), isDigest(reference) ? 'manifests' : 'tags', reference);
  }

  async #write(path: string, content: Buffer | string): Promise<void> {
    const id = await this.beginUpload();
    await writeFile(this.#upload(id), content);
    await this.#place(id, path);
  }

  /**
   * Moves an upload into place. It is flushed first, because a client that learns that a blob
   * exists will never send it again.
   */
  async #place(id: string, path: string): Promise<void> {
    const file = await open(this.#upload(id), 'r+');
    try {
      await file.sync();
    } finally {
      await file.close();
    }
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await rename(this.#upload(id), path);
  }
}
