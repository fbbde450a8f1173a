// Loads images from an archive, a folder, standard input, or the Docker or Podman of this machine.
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { linuxPlatform } from '../../node/image/platform.ts';
import {
  formatReference,
  parseImageReference,
  repositoryName,
} from '../../node/image/reference.ts';
import type { StoredImage } from '../../node/image/store/image-records.ts';
import type { ImageStore } from '../../node/image/store/image-store.ts';
import { loadArchive, type LoadOptions } from '../../node/image/store/load.ts';
import { assertNoFileName, saveFromEngine } from './engine-image.ts';

export interface ImageLoadResult {
  readonly image: StoredImage;
  /** The names under which the image was loaded. */
  readonly names: readonly string[];
  /** Whether the image was already stored. */
  readonly isOld?: boolean;
}

export const canonicalName = (name: string) => formatReference(parseImageReference(name));

/** Podman names an image `localhost/app:dev` although users build and reference it as `app:dev`. */
function namesFor(text: string): string[] {
  const whole = canonicalName(text);
  const typed = /^localhost\/(.+)$/.exec(whole)?.[1];
  return typed === undefined ? [whole] : [canonicalName(typed), whole];
}

export async function loadImagesFromSource(
  store: ImageStore,
  source: string,
  { signal, name }: { signal: AbortSignal; name: string | undefined },
): Promise<ImageLoadResult[]> {
  const given = new Set(name === undefined ? [] : [name]);
  const { os, architecture } = linuxPlatform(process.arch);
  const load = async (
    from: LoadOptions['source'],
    repository?: string,
  ): Promise<ImageLoadResult[]> => {
    const images = await loadArchive(store, {
      source: from,
      platform: { os, architecture },
      canonicalName(text) {
        const whole = namesFor(text);
        for (const one of whole) given.add(one);
        return whole;
      },
      signal,
      name,
      ...(repository !== undefined && name === undefined ? { repository } : {}),
    });
    // Reports only the names from this load. The image may have others from earlier loads.
    return images.map((image) => {
      return { image, names: image.references.filter((reference) => given.has(reference)) };
    });
  };
  if (source === '-') return await load(process.stdin);
  if (existsSync(source)) return await load(source, repositoryOf(source));
  assertNoFileName(source);
  return await saveFromEngine(source, {
    signal,
    async find(id) {
      const there = store.find(id) ?? store.find(digestOf(source, id));
      // A source that is an image ID is not stored as a name, because a pod cannot reference an
      // image by its ID.
      const typed = id.startsWith(`sha256:${source}`) ? [] : namesFor(source);
      const names = name === undefined ? typed : [...typed, name];
      const image = there && (await store.name(there.id, names));
      return image && [{ image, names, isOld: true }];
    },
    async read(stream, id) {
      const loaded = await load(stream);
      const [only, ...others] = loaded;
      // Docker's ID may be the digest of an image index. Storing it lets the next load find the
      // image.
      const isOther = id !== undefined && only !== undefined && id !== only.image.id;
      if (isOther && others.length === 0) await store.name(only.image.id, [digestOf(source, id)]);
      return loaded;
    },
  });
}

/** `docker.io/library/app@sha256:…` */
function digestOf(name: string, digest: string): string {
  return `${repositoryName(parseImageReference(name))}@${digest}`;
}

/**
 * Derives a repository name from the path, because images in a folder often have only a tag. For
 * example, the tag `v1` in `app/` becomes `app:v1`.
 */
function repositoryOf(path: string): string | undefined {
  const name = basename(path)
    .replace(/\.(tar|tgz|oci)(\.\w+)?$/, '')
    .toLowerCase();
  try {
    return parseImageReference(name).tag === 'latest' ? name : undefined;
  } catch {
    return undefined;
  }
}
