// The kubelet's access to container images. They are fetched by a process in the machine's network
// (image-program.ts); the kubelet reads the store and asks for what is missing.
import type { Secret } from '../../../core/api/generated/types.ts';
import type { StoredImage } from './store/image-records.ts';

export type NodeImage = StoredImage;

export interface PullRequest {
  /** As the pod names it. */
  readonly image: string;
  /** The pod's `imagePullSecrets`. */
  readonly secrets: readonly Secret[];
  readonly onProgress: (progress: PullProgress) => void;
}

export interface PullProgress {
  readonly doneBytes: number;
  readonly totalBytes: number;
}

/** Why a pull failed, which determines whether the container may fall back to host programs. */
export type PullFailureKind =
  /** The image does not exist, or needs credentials. */
  | 'missing'
  /** The registry cannot be reached. */
  | 'unreachable'
  /** The registry is slow, overloaded or broken, or its data is invalid. */
  | 'failing'
  /** The image name is invalid. */
  | 'name';

export interface ImageRun {
  readonly image: string;
  /** From `workloadContainerKey`. */
  readonly container: string | undefined;
}

export interface ImageService {
  /** Finds a local image without contacting a registry. Throws for an invalid name. */
  find(image: string): NodeImage | undefined;
  list(): readonly NodeImage[];
  /** Concurrent pulls of one image are shared. Throws ImageFailure. */
  pull(request: PullRequest): Promise<NodeImage>;
  /** Has an image of this name ever run, or this container of a workload run from any image? */
  hasRun(run: ImageRun): boolean;
  /** Protects the image from garbage collection while its container is being created. */
  noteUse(image: NodeImage): void;
  noteRun(run: ImageRun): void;
  /** If the disk is nearly full, removes unused images, the least recently used first. */
  makeRoom(): Promise<FreedImageSpace>;
}

export interface FreedImageSpace {
  /** 0 if there was enough free space. */
  readonly wantedBytes: number;
  readonly freedBytes: number;
  /** The names of the removed images. */
  readonly names: readonly string[];
  /** Unused images that were kept despite the shortage, because they were loaded by hand. */
  readonly kept: readonly string[];
}

/** An error that explains why an image is unavailable, and what the user can do. */
export class ImageFailure extends Error {
  override name = 'ImageFailure';
  readonly kind: PullFailureKind;

  constructor(kind: PullFailureKind, message: string) {
    super(message);
    this.kind = kind;
  }
}
