// The images in a node's status, and the thresholds of image garbage collection, as in a kubelet.
import type { ContainerImage } from '../../../core/api/generated/types.ts';

export interface ListedImage {
  /** `docker.io/library/postgres:17` */
  readonly references: readonly string[];
  /** `docker.io/library/postgres@sha256:…` */
  readonly repoDigests: readonly string[];
  readonly sizeBytes: number;
}

/** The most images to list, because `node.status` would otherwise grow too large. */
const IMAGES_MAX = 50;
const NAMES_MAX = 5;

/** For `node.status.images`: the largest ones. */
export function nodeImages(images: readonly ListedImage[]): ContainerImage[] {
  return images
    .map(({ references, repoDigests, sizeBytes }) => {
      return { names: [...repoDigests, ...references].slice(0, NAMES_MAX), sizeBytes };
    })
    .filter(({ names }) => names.length > 0)
    .toSorted((a, b) => b.sizeBytes - a.sizeBytes || (a.names.join() < b.names.join() ? -1 : 1))
    .slice(0, IMAGES_MAX);
}

export interface DiskUse {
  readonly capacityBytes: number;
  /** The space that is available to non-root users. */
  readonly availableBytes: number;
}

/** Image garbage collection starts at this disk usage. */
const HIGH_PERCENT = 85;
/** It frees space down to this disk usage. */
const LOW_PERCENT = 80;

/**
 * The number of bytes that image garbage collection should free, which is 0 below the high
 * threshold.
 */
export function bytesToFree({ capacityBytes, availableBytes }: DiskUse): number {
  if (capacityBytes === 0) return 0;
  const usedPercent = 100 - Math.floor((availableBytes * 100) / capacityBytes);
  if (usedPercent < HIGH_PERCENT) return 0;
  return Math.ceil((capacityBytes * (100 - LOW_PERCENT)) / 100 - availableBytes);
}
