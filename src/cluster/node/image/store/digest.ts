// Digests as images use them: `sha256:<hex>`. They come from registries, so their form is checked
// before one becomes the name of a file.
import { OrdinalError } from '../../../../core/base/errors.ts';
import { digestOf } from '../digest.ts';

const DIGEST = /^(sha256:[0-9a-f]{64}|sha512:[0-9a-f]{128})$/;

export function isDigest(text: string): boolean {
  return DIGEST.test(text);
}

/** Converts a digest to a file or directory name. */
export function digestName(digest: string): string {
  if (isDigest(digest)) return digest.replace(':', '-');
  throw new OrdinalError('ORD_IMAGE_DIGEST', `${JSON.stringify(digest)} is not a valid digest`, {
    action: 'The image is damaged or has an unknown format; pull it again.',
  });
}

/** The OCI chain ID of each layer, bottom first. It identifies a layer with all those below it. */
export function chainIdsOf(diffIds: readonly string[]): string[] {
  const chain: string[] = [];
  for (const diffId of diffIds) chain.push(chainId(chain.at(-1), diffId));
  return chain;
}

export function chainId(parent: string | undefined, diffId: string): string {
  digestName(diffId);
  return parent === undefined ? diffId : digestOf(`${parent} ${diffId}`);
}
