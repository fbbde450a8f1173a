// Loads images into the store from a file or a pipe, in the formats that `docker save`, `podman
// save`, `skopeo copy` and `docker buildx build --output` write.
import type { Readable } from 'node:stream';
import { damagedArchiveError } from '../../../../core/archive/tar-entry.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Platform } from '../platform.ts';
import { openArchive, type ArchiveFiles } from './archive-files.ts';
import { listArchivedImages, type ArchivedImage } from './archive-images.ts';
import { chainIdsOf } from './digest.ts';
import { parseImageConfig } from './image-config.ts';
import type { ImageImport } from './image-import.ts';
import type { StoredImage } from './image-records.ts';
import type { ImageStore } from './image-store.ts';

export interface LoadOptions {
  /** Path of an archive or of an OCI layout's directory, or a stream of the archive. */
  readonly source: string | Readable;
  /** The platform to choose from a multi-platform image. */
  readonly platform: Platform;
  /**
   * Expands `postgres:17` to `docker.io/library/postgres:17`, or to several names if it is
   * ambiguous.
   */
  readonly canonicalName: (name: string) => string | readonly string[];
  /** The repository for images that have only a tag: `myrepo` turns `v1` into `myrepo:v1`. */
  readonly repository?: string;
  /** A canonical name for the only image, or for the unnamed ones. */
  readonly name?: string | undefined;
  readonly signal?: AbortSignal;
}

/** Returns the images in the order of the archive; those without a name have no references. */
export async function loadArchive(
  store: Pick<ImageStore, 'beginImport'>,
  options: LoadOptions,
): Promise<StoredImage[]> {
  const into = store.beginImport();
  try {
    const files = await openArchive(options.source, into.scratchFile('archive.tar')).catch(
      (error: unknown) => {
        const isDamaged = error instanceof OrdinalError && error.code === 'ORD_IMAGE_LAYER';
        throw isDamaged ? notImages(`it is not a tar archive (${error.message})`) : error;
      },
    );
    const images = await listArchivedImages(files, options.platform);
    if (images.length === 0) throw notImages(describeFiles(files.names));
    const stored: StoredImage[] = [];
    const isOnly = images.length === 1;
    for (const image of images) {
      stored.push(await loadImage(into, { ...options, files, image, isOnly }));
    }
    return stored;
  } finally {
    await into.close();
  }
}

interface LoadedImage extends LoadOptions {
  readonly files: ArchiveFiles;
  readonly image: ArchivedImage;
  readonly isOnly: boolean;
}

async function loadImage(into: ImageImport, options: LoadedImage): Promise<StoredImage> {
  const { files, image, signal } = options;
  const { config, layers, manifestDigest } = image;
  const { diffIds } = parseImageConfig(config.toString());
  if (layers.length !== diffIds.length) {
    throw damagedArchiveError(
      `the archive has ${layers.length} of ${diffIds.length} layers of an image`,
    );
  }
  const chain = chainIdsOf(diffIds);
  for (const [index, diffId] of diffIds.entries()) {
    if (await into.hasLayer(chain[index] ?? '')) continue;
    const source = files.open(layers[index] ?? '');
    await into.addLayer({ source, diffId, parent: chain[index - 1], signal });
  }
  const references = referencesOf(options);
  const repositories = new Set(references.map((name) => name.replace(/:[^:/]+$/, '')));
  const repoDigests =
    manifestDigest === undefined
      ? []
      : [...repositories].map((name) => `${name}@${manifestDigest}`);
  return into.commit({ config, manifestDigest, references, repoDigests, isLoaded: true });
}

function referencesOf(options: LoadedImage): string[] {
  const { image, repository, canonicalName, name: own, isOnly } = options;
  const names = image.names.flatMap((name) => {
    if (/[:/]/.test(name)) return canonicalName(name);
    return repository === undefined ? [] : canonicalName(`${repository}:${name}`);
  });
  return own !== undefined && (isOnly || names.length === 0) ? [...names, own] : names;
}

function notImages(what: string): OrdinalError {
  return new OrdinalError('ORD_IMAGE_ARCHIVE', `this is not an image archive: ${what}`, {
    action: 'Create one with `docker save`, `podman save` or `skopeo copy`.',
  });
}

/** Recognizes files that are often mistaken for an image archive. */
function describeFiles(names: readonly string[]): string {
  const has = (pattern: RegExp) => names.some((name) => pattern.test(name));
  if (has(/^[^/]+\/Chart\.yaml$/)) return 'it is a Helm chart; install it with helm';
  if (has(/^repositories$/) && has(/\/layer\.tar$/)) return 'it was written by Docker before 1.10';
  if (has(/^(usr|bin|etc|lib)\//)) {
    return 'it has the files of one container, as `docker export` writes them';
  }
  return 'it has neither a manifest.json nor an index.json with images';
}
