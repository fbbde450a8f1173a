// What the node agent knows of container images. They are fetched by a process in the machine's
// network (image-program.ts); the agent reads the store and asks for what is missing.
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

/** Why there is no image: decides whether to fall back to the machine's programs. */
export type PullFailureKind =
  /** Nobody has it, or nobody gives it to strangers. */
  | 'missing'
  /** There is no way to the registry. */
  | 'unreachable'
  /** The registry is slow, full or broken, or what it gave was. */
  | 'failing'
  /** The name can't be that of an image. */
  | 'name';

export interface ImageService {
  /** What is here under this name, without asking anyone. Throws for what can't be a name. */
  find(image: string): NodeImage | undefined;
  list(): readonly NodeImage[];
  /** Pulls of the same image are one. Throws ImageFailure. */
  pull(request: PullRequest): Promise<NodeImage>;
  /** Has a container ever been started from an image of this name? */
  hasRun(image: string): boolean;
  /** A container is about to be made of it: it stays, whoever makes room on the disk. */
  noteUse(image: NodeImage): void;
  /** A container has started from an image of this name. */
  noteRun(image: string): void;
  /**
   * If the disk is nearly full, removes images that no container uses, those first that were not
   * used for longest.
   */
  makeRoom(): Promise<RoomMade>;
}

export interface RoomMade {
  /** 0: there was room enough. */
  readonly wantedBytes: number;
  readonly freedBytes: number;
  /** Names of the images that went. */
  readonly names: readonly string[];
  /** Names of unused images that stay, as they were loaded by hand, though room is missing. */
  readonly kept: readonly string[];
}

/** Why an image can't be had, with what to do about it. */
export class ImageFailure extends Error {
  override name = 'ImageFailure';
  readonly kind: PullFailureKind;

  constructor(kind: PullFailureKind, message: string) {
    super(message);
    this.kind = kind;
  }
}
