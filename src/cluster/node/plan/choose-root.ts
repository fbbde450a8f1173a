// Chooses a container's root file system: its image, or the host's. A container with a `command`
// can fall back to host programs. If the host lacks the program, the container waits for its image.
import { HOST_IMAGE } from '../../../core/api/core/pod/host-programs.ts';
import type { Container, Pod } from '../../../core/api/generated/types.ts';
import { controllerOf, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';

export interface RootChoiceInput {
  readonly container: Container;
  /** Why images are unavailable, or `asked` if the user turned them off. Undefined if they work. */
  readonly noImages: 'asked' | (string & {}) | undefined;
  /** The image is here. */
  readonly isPresent: boolean;
  /**
   * An image of this name, or this container of its workload, has run. There is no fallback then.
   */
  readonly hasRun: boolean;
  /** The machine's programs were tried for this container, and one was missing. */
  readonly lacksProgram?: boolean;
  /** How the last pull for this start ended; undefined: there was none. */
  readonly pull: 'done' | 'missing' | 'unreachable' | 'failing' | 'name' | undefined;
}

/** The kubelet's waiting reasons for a container that has no usable image. */
export type NoRootReason = 'ErrImagePull' | 'ErrImageNeverPull' | 'InvalidImageName';

export type RootChoice =
  | { readonly from: 'image' }
  /**
   * Runs host programs. `because` is the reason to report, or undefined if the user asked for them.
   */
  | { readonly from: 'machine'; readonly because: string | undefined }
  | { readonly from: 'nowhere'; readonly reason: NoRootReason }
  | { readonly from: 'registry' };

const FAILED: RootChoice = { from: 'nowhere', reason: 'ErrImagePull' };

export function chooseRootFileSystem(facts: RootChoiceInput): RootChoice {
  const { container, noImages, isPresent, pull } = facts;
  const { image = '', imagePullPolicy: policy } = container;
  if (image === HOST_IMAGE || noImages === 'asked') return { from: 'machine', because: undefined };
  if (noImages !== undefined) return { from: 'machine', because: noImages };
  if (pull === 'done') return { from: 'image' };
  if (pull !== undefined) return afterFailure(facts, pull);
  if (policy === 'Never' && !isPresent) {
    const nowhere: RootChoice = { from: 'nowhere', reason: 'ErrImageNeverPull' };
    return (
      fallBackToHost(facts, 'it is not present, and the pull policy forbids pulling it') ?? nowhere
    );
  }
  return isPresent && policy !== 'Always' ? { from: 'image' } : { from: 'registry' };
}

function afterFailure(
  facts: RootChoiceInput,
  pull: 'missing' | 'unreachable' | 'failing' | 'name',
): RootChoice {
  if (pull === 'name') return { from: 'nowhere', reason: 'InvalidImageName' };
  // Use the local image if the registry is unreachable.
  if (pull === 'unreachable' && facts.isPresent) return { from: 'image' };
  if (pull === 'failing' || facts.isPresent) return FAILED;
  const because = pull === 'missing' ? 'the image does not exist' : 'no registry can be reached';
  return fallBackToHost(facts, because) ?? FAILED;
}

/** Falls back to host programs, if the container has a `command`. */
export function fallBackToHost(
  {
    container,
    hasRun,
    lacksProgram,
  }: Pick<RootChoiceInput, 'container' | 'hasRun' | 'lacksProgram'>,
  because: string,
): RootChoice | undefined {
  if ((container.command ?? []).length === 0 || hasRun || lacksProgram) return undefined;
  return { from: 'machine', because };
}

/**
 * Names a container across the updates of its workload. It goes by names, because a set that is
 * recreated or adopted keeps its data. Undefined for a single Job, which has no updates.
 */
export function workloadContainerKey(pod: Pod, container: string): string | undefined {
  const { kind, name = nameOf(pod) } = controllerOf(pod) ?? {};
  if (kind === 'Job' && !SCHEDULED.test(name)) return undefined;
  const suffix = kind === 'Job' ? SCHEDULED : `-${pod.metadata.labels?.['pod-template-hash']}`;
  return `${namespaceOf(pod)}/${name.replace(suffix, '')}/${container}`;
}

/** The suffix in which the Jobs of a CronJob differ. */
const SCHEDULED = /-\d{8,}$/;
