// `ordinal image rm` and `ordinal image prune`. Images that containers use are kept.
import { existsSync } from 'node:fs';
import { dataDirectory } from '../../cluster/host/directory/data-directory.ts';
import { openExistingImageStore } from '../../cluster/host/image/place-images.ts';
import { sharedImagesDirectory } from '../../cluster/host/image/share-images.ts';
import { prunePushed } from '../../cluster/host/registry/prune-pushed.ts';
import { PushedImages } from '../../cluster/host/registry/pushed-images.ts';
import { formatReference, parseImageReference } from '../../cluster/node/image/reference.ts';
import type { StoredImage } from '../../cluster/node/image/store/image-records.ts';
import type { ImageUser } from '../../cluster/node/runtime/images-in-use.ts';
import { formatBytes } from '../../core/api/meta/byte-size.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { findImage } from './image-list.ts';

/** Removes all named images, or none of them. */
export async function removeImages(dataDir: string, names: readonly string[]): Promise<void> {
  const store = (await openExistingImageStore(dataDirectory(dataDir)))?.store;
  const images = store?.list() ?? [];
  const users = store?.users();
  const references = names.map((name) => {
    const found = findImage(images, name);
    const pod = podThatNeedsImage(found, users?.get(found.image.id) ?? []);
    if (pod === undefined) return found.reference;
    throw new OrdinalError('ORD_IMAGE_IN_USE', `${name} is in use by the pod ${pod}`, {
      action: 'delete the pods that use it first',
    });
  });
  for (const reference of references) {
    const removed = await store?.remove(reference);
    for (const name of removed?.names ?? []) process.stdout.write(`removed ${name}\n`);
    for (const id of removed?.images ?? []) process.stdout.write(`removed ${id}\n`);
  }
}

/**
 * Finds a pod that would lose its image. Pods that use another of the image's names are unaffected.
 */
export function podThatNeedsImage(
  { image, reference }: { image: Pick<StoredImage, 'id' | 'references'>; reference: string },
  users: readonly ImageUser[],
): string | undefined {
  const others = image.references.filter((name) => name !== reference);
  const staying = reference === image.id ? [] : others;
  return users.find(({ image: text }) => {
    return !staying.includes(formatReference(parseImageReference(text)));
  })?.pod;
}

/** With `all`, also removes unused images that have names. */
export async function pruneImages(dataDir: string, all: boolean): Promise<void> {
  const directory = dataDirectory(dataDir);
  const present = await openExistingImageStore(directory);
  if (!present) return void process.stdout.write('no images found\n');
  // -1 includes images that were used in this very millisecond.
  const garbage = all ? { unusedMs: -1 } : {};
  const { images, freedBytes } = await present.store.collectGarbage(garbage);
  const used = new Set(
    [...present.store.users().values()].flat().flatMap(({ image }) => namesInRegistry(image)),
  );
  const pushed = new PushedImages(
    existsSync(directory.images) ? directory : { images: sharedImagesDirectory(process.env) },
  );
  const pushedBytes = await prunePushed(pushed, { used, all, nowMs: Date.now() });
  const more = pushedBytes > 0 ? `, and ${formatBytes(pushedBytes)} from the local registry` : '';
  const count = `${images.length} ${images.length === 1 ? 'image' : 'images'}`;
  process.stdout.write(`removed ${count}, ${formatBytes(freedBytes)}${more}\n`);
}

/**
 * Returns an image's names within its registry. For `localhost:5001/app:dev@sha256:…`, they are
 * `app:dev` and `app@sha256:…`.
 */
function namesInRegistry(image: string): string[] {
  const [, name, tag = ':latest', digest] = /^[^/]+\/([^:@]+)(:[^@]+)?(@.+)?$/.exec(image) ?? [];
  return name === undefined ? [] : [`${name}${tag}`, `${name}${digest ?? tag}`];
}
