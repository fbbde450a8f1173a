// Implements `ordinal image ls`, and finds the image that a user's argument refers to.
import { dataDirectory } from '../../cluster/host/directory/data-directory.ts';
import { openExistingImageStore } from '../../cluster/host/image/place-images.ts';
import {
  familiarReference,
  formatReference,
  parseImageReference,
} from '../../cluster/node/image/reference.ts';
import type { StoredImage } from '../../cluster/node/image/store/image-records.ts';
import type { ImageUser } from '../../cluster/node/runtime/images-in-use.ts';
import { formatBytes } from '../../core/api/meta/byte-size.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { textTable } from '../../core/base/pure/text-table.ts';

const ID_LENGTH = 12;

export async function listImages(dataDir: string, output: 'text' | 'json'): Promise<void> {
  const present = await openExistingImageStore(dataDirectory(dataDir));
  const images = present?.store.list() ?? [];
  const users: Users = present?.store.users() ?? new Map();
  const sorted = images.toSorted((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1));
  if (output === 'json') {
    const entries = sorted.map((image) => describe(image, podsOf(image, users)));
    process.stdout.write(`${JSON.stringify(entries)}\n`);
  } else if (images.length === 0) process.stdout.write('no images found\n');
  else process.stdout.write(textTable([HEAD, ...sorted.flatMap((image) => rows(image, users))]));
}

const HEAD = ['IMAGE', 'ID', 'SIZE', 'USED BY'];

type Users = ReadonlyMap<string, readonly ImageUser[]>;

const podsOf = ({ id }: StoredImage, users: Users) => [
  ...new Set(users.get(id)?.map(({ pod }) => pod)),
];

function rows(image: StoredImage, users: Users): string[][] {
  const pods = podsOf(image, users);
  const used = pods.length > 1 ? `${pods.length} pods` : (pods[0] ?? '-');
  return namesOf(image).map((name) => [name, shortId(image), formatBytes(image.sizeBytes), used]);
}

/** An image as `--output json` prints it. */
function describe(image: StoredImage, pods: readonly string[]) {
  const { id, references: names, repoDigests: digests, sizeBytes, lastUsedAt } = image;
  const lastUsed = new Date(lastUsedAt).toISOString();
  return { id, names, digests, sizeBytes, lastUsed, usedBy: pods };
}

const sortKey = (image: StoredImage) => `${namesOf(image)[0]} ${image.id}`;

/** An image's short names, or its digests if it has no name. */
function namesOf({ references, repoDigests }: StoredImage): string[] {
  const names = references.length > 0 ? references : repoDigests;
  const short = names.map((name) => familiarReference(parseImageReference(name)));
  return short.length > 0 ? short : ['<none>'];
}

export function shortId({ id }: StoredImage): string {
  return id.slice(id.indexOf(':') + 1).slice(0, ID_LENGTH);
}

export interface FoundImage {
  readonly image: StoredImage;
  /** The reference for the image store: a full name or the image ID. */
  readonly reference: string;
}

/** Finds an image by its name or a prefix of its ID. Throws OrdinalError `ORD_NO_IMAGE`. */
export function findImage(images: readonly StoredImage[], text: string): FoundImage {
  const digits = text.replace(/^sha256:/, '');
  const byId = /^[0-9a-f]{4,64}$/.test(digits)
    ? images.filter(({ id }) => id.startsWith(`sha256:${digits}`))
    : [];
  const reference = digits.length === 64 ? undefined : formatReference(parseImageReference(text));
  const named = images.find(({ references, repoDigests }) =>
    [...references, ...repoDigests].some((name) => name === reference?.replace(/:[^:/@]+@/, '@')),
  );
  if (named && reference !== undefined) return { image: named, reference };
  const [image, ...others] = byId;
  if (image && others.length === 0) return { image, reference: image.id };
  const what = image ? `several images have IDs that begin with ${text}` : `no such image: ${text}`;
  throw new OrdinalError('ORD_NO_IMAGE', what, { action: 'see `ordinal image ls`' });
}
