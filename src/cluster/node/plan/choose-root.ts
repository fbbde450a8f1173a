// What a container is started from: its image, or the machine's own files. Manifests of earlier
// releases name any image and say with `command` which of the machine's programs to run: they work
// as before. Where the machine lacks the program, they wait for their image as anywhere else.
import type { Container } from '../../../core/api/generated/types.ts';

/** The name that asks for the machine's own files. */
export const HOST_IMAGE = 'host';

export interface RootFacts {
  readonly container: Container;
  /** `asked`: there are none because the user wants it so. Otherwise why; undefined: there are. */
  readonly noImages: 'asked' | (string & {}) | undefined;
  /** The image is here. */
  readonly isPresent: boolean;
  /** A container has run from an image of this name: from then on it is one. */
  readonly hasRun: boolean;
  /** The machine's programs were tried for this container, and one was missing. */
  readonly lacksProgram?: boolean;
  /** How the last pull for this start ended; undefined: there was none. */
  readonly pull: 'done' | 'missing' | 'unreachable' | 'failing' | 'name' | undefined;
}

/** As a kubelet names it. */
export type NoRootReason = 'ErrImagePull' | 'ErrImageNeverPull' | 'InvalidImageName';

export type RootChoice =
  | { readonly from: 'image' }
  /** `because` is reported to the user; undefined: it is what was asked for. */
  | { readonly from: 'machine'; readonly because: string | undefined }
  | { readonly from: 'nowhere'; readonly reason: NoRootReason }
  | { readonly from: 'registry' };

const FAILED: RootChoice = { from: 'nowhere', reason: 'ErrImagePull' };

export function chooseRoot(facts: RootFacts): RootChoice {
  const { container, noImages, isPresent, pull } = facts;
  const { image = '', imagePullPolicy: policy } = container;
  if (image === HOST_IMAGE || noImages === 'asked') return { from: 'machine', because: undefined };
  if (noImages !== undefined) return { from: 'machine', because: noImages };
  if (pull === 'done') return { from: 'image' };
  if (pull !== undefined) return afterFailure(facts, pull);
  if (policy === 'Never' && !isPresent) {
    const nowhere: RootChoice = { from: 'nowhere', reason: 'ErrImageNeverPull' };
    return standIn(facts, 'it is not present, and the pull policy forbids pulling it') ?? nowhere;
  }
  return isPresent && policy !== 'Always' ? { from: 'image' } : { from: 'registry' };
}

function afterFailure(
  facts: RootFacts,
  pull: 'missing' | 'unreachable' | 'failing' | 'name',
): RootChoice {
  if (pull === 'name') return { from: 'nowhere', reason: 'InvalidImageName' };
  // Without a network what is here is the best there is.
  if (pull === 'unreachable' && facts.isPresent) return { from: 'image' };
  if (pull === 'failing' || facts.isPresent) return FAILED;
  const because = pull === 'missing' ? 'the image does not exist' : 'no registry can be reached';
  return standIn(facts, because) ?? FAILED;
}

/** The machine's programs, where the container says which of them it wants. */
export function standIn(
  { container, hasRun, lacksProgram }: Pick<RootFacts, 'container' | 'hasRun' | 'lacksProgram'>,
  because: string,
): RootChoice | undefined {
  if ((container.command ?? []).length === 0 || hasRun || lacksProgram) return undefined;
  return { from: 'machine', because };
}
