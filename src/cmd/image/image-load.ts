// `ordinal image load`: imports images from archives and folders, or from the local Docker or
// Podman.
import { dataDirectory } from '../../cluster/host/directory/data-directory.ts';
import {
  canonicalName,
  loadImagesFromSource,
  type ImageLoadResult,
} from '../../cluster/host/image/load-source.ts';
import { openImages } from '../../cluster/host/image/place-images.ts';
import { familiarReference, parseImageReference } from '../../cluster/node/image/reference.ts';
import { formatBytes } from '../../core/api/meta/byte-size.ts';
import { printMessage } from '../../core/shell/terminal-message.ts';
import { printStartMessage } from '../first-line.ts';
import { shortId } from './image-list.ts';
import { interruptible } from './image-pull.ts';

export interface LoadImagesOptions {
  readonly dataDir: string;
  /** Paths, `-` for standard input, or names of images. */
  readonly sources: readonly string[];
  /** For an image that has no name. */
  readonly tag: string | undefined;
}

/** Resolves with the exit code. */
export async function loadImages({ dataDir, sources, tag }: LoadImagesOptions): Promise<number> {
  const name = tag === undefined ? undefined : canonicalName(tag);
  return await interruptible(async (signal) => {
    const { store } = await openImages(dataDirectory(dataDir));
    for (const source of sources) {
      printStartMessage(`loading ${source === '-' ? 'standard input' : source}`);
      for (const image of await loadImagesFromSource(store, source, { signal, name }))
        report(image);
    }
    // Removes the previous build, whose name has moved to the new image.
    await store.collectGarbage({ youngMs: YOUNG_MS });
    return 0;
  });
}

/** Recent images are kept, because a container may be being created from one. */
const YOUNG_MS = 120_000;

function report({ image, names, isOld }: ImageLoadResult): void {
  const about = `${shortId(image)}, ${formatBytes(image.sizeBytes)}`;
  const known = names.map((name) => familiarReference(parseImageReference(name)));
  const what = known.join(', ') || 'an image without a name';
  process.stdout.write(
    isOld ? `${what} is already present (${about})\n` : `loaded ${what} (${about})\n`,
  );
  if (image.references.length > 0) return;
  printMessage(
    'ordinal: pods cannot refer to an image without a name',
    'load it again with --tag NAME',
  );
}
