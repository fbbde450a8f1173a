// Provides the images of a node's containers: decides with plan/choose-root.ts, pulls missing ones,
// and records a kubelet's events.
import { HOST_IMAGE } from '../../core/api/core/pod/host-programs.ts';
import type { Container, ImageVolumeSource, Pod, Secret } from '../../core/api/generated/types.ts';
import { goDurationText } from '../../core/api/meta/go-duration.ts';
import { namespaceOf, uidOf } from '../../core/api/meta/object.ts';
import { monotonicMs, type Clock } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import { ContainerStartError } from './container-error.ts';
import {
  ImageFailure,
  type ImageRun,
  type ImageService,
  type NodeImage,
  type PullProgress,
} from './image/image-service.ts';
import {
  chooseRootFileSystem,
  fallBackToHost,
  workloadContainerKey,
  type RootChoice,
} from './plan/choose-root.ts';
import type { ImageState } from './plan/pod-snapshot.ts';
import type { PodEvents } from './pod-events.ts';
import type { ObjectReader } from './volume/object-reader.ts';

/**
 * The root file system of a container: an image or, if `image` is undefined, the host's own files.
 */
export interface ContainerRoot {
  readonly image: NodeImage | undefined;
  /** Why host programs are used instead of an image. Undefined if the user asked for them. */
  readonly because?: string | undefined;
  /**
   * True if the container runs host programs because its image is missing, although the image may
   * still become available.
   */
  readonly isImageMissing?: boolean;
}

export interface ContainerImages {
  state(pod: Pod, container: Container): ImageState;
  /**
   * Pulls the container's image. Throws ContainerStartError if the pull fails and the container
   * cannot start without the image.
   */
  pull(pod: Pod, container: Container): Promise<void>;
  /**
   * Chooses the root file system for a container that is about to start. Throws
   * ContainerStartError.
   */
  root(pod: Pod, container: Container): ContainerRoot;
  /**
   * The root file system to fall back to if the image lacks the container's program. Undefined if
   * there is no fallback.
   */
  rootWithout(pod: Pod, container: Container): ContainerRoot | undefined;
  /**
   * Disables the fallback to host programs after the host turned out to lack the command. Returns
   * the error to throw.
   */
  giveUpMachine(pod: Pod, container: Container): ContainerStartError;
  /** Returns the layer directories of an image volume. Throws if the image is unavailable. */
  volume(pod: Pod, source: ImageVolumeSource): Promise<readonly string[]>;
  /**
   * Call this when the container has started. It resets the container's pull state for the next
   * start.
   */
  started(pod: Pod, container: Container, root: ContainerRoot): void;
  forget(pod: Pod): void;
}

export interface ContainerImagesOptions {
  readonly service: ImageService | undefined;
  /** See RootChoiceInput. */
  readonly noImages: string | undefined;
  /** A missing image never falls back to the programs of the machine. */
  readonly isStrict?: boolean;
  readonly reader: Pick<ObjectReader, 'secret'>;
  readonly events: PodEvents;
  readonly clock: Clock;
}

/** The interval of progress events during a long pull. */
const PROGRESS_EVENT_MS = 15_000;

interface Pull {
  readonly outcome: 'running' | 'done' | ImageFailure;
  readonly image?: NodeImage;
}

const keyOf = (pod: Pod, { name }: Container) => `${uidOf(pod)}/${name}`;

export function createContainerImages(options: ContainerImagesOptions): ContainerImages {
  const { service } = options;
  const noImages = options.noImages ?? (service ? undefined : 'asked');
  /** The image pulls by pod and container. Each is kept until its container has started. */
  const pulls = new Map<string, Pull>();
  /** The images for which the fallback to host programs has failed, by pod and container. */
  const lacking = new Map<string, string>();

  const choose = (pod: Pod, container: Container, pull: Pull | undefined) => {
    const lacksProgram =
      options.isStrict || lacking.get(keyOf(pod, container)) === (container.image ?? '');
    return chooseNow({ service, noImages, lacksProgram }, { pod, container }, pull);
  };

  return {
    state(pod, container) {
      const pull = pulls.get(keyOf(pod, container));
      if (pull?.outcome === 'running') return 'pulling';
      return choose(pod, container, pull).choice.from === 'registry' ? 'missing' : 'ready';
    },

    async pull(pod, container) {
      const key = keyOf(pod, container);
      pulls.set(key, { outcome: 'running' });
      let pull: Pull;
      try {
        pull = { outcome: 'done', image: await fetchImage(options, pod, container) };
      } catch (error) {
        pull = { outcome: asFailure(error) };
      }
      const { choice, failure } = choose(pod, container, pull);
      if (choice.from !== 'nowhere') return void pulls.set(key, pull);
      pulls.delete(key);
      throw refusal(container, choice, failure);
    },

    root(pod, container) {
      const pull = pulls.get(keyOf(pod, container));
      const start = { pod, container, pull };
      return rootOf({ ...options, noImages }, start, choose(pod, container, pull));
    },

    rootWithout(pod, container) {
      const hasRun = options.isStrict || service?.hasRun(runOf(pod, container)) === true;
      const choice = fallBackToHost({ container, hasRun }, noProgramText(container));
      return choice?.from === 'machine' ? { image: undefined, because: choice.because } : undefined;
    },

    giveUpMachine(pod, container) {
      const key = keyOf(pod, container);
      lacking.set(key, container.image ?? '');
      const { choice, failure } = choose(pod, container, pulls.get(key));
      pulls.delete(key);
      return refusal(container, choice, failure);
    },

    volume: (pod, source) => volumeLayers({ ...options, noImages }, pod, source),

    started(pod, container, { image }) {
      pulls.delete(keyOf(pod, container));
      if (image) service?.noteRun(runOf(pod, container));
    },

    forget(pod) {
      for (const run of runsOf(pod)) service?.noteRun(run);
      for (const map of [pulls, lacking])
        for (const key of map.keys()) if (key.startsWith(`${uidOf(pod)}/`)) map.delete(key);
    },
  };
}

const runOf = (pod: Pod, { name, image = '' }: Pick<Container, 'name' | 'image'>): ImageRun => ({
  image,
  container: workloadContainerKey(pod, name),
});

/** An earlier release has not recorded the containers that it started, but their status tells. */
const runsOf = (pod: Pod) =>
  [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])]
    .filter(({ imageID }) => imageID?.includes('sha256:'))
    .map((status) => runOf(pod, status));

const noProgramText = ({ command }: Container) => `it has no program ${command?.[0]}`;

/** Throws ContainerStartError. */
function rootOf(
  { service, noImages, events }: ContainerImagesOptions,
  { pod, container, pull }: { pod: Pod; container: Container; pull: Pull | undefined },
  { choice, failure, found }: ReturnType<typeof chooseNow>,
): ContainerRoot {
  if (choice.from === 'machine') {
    const isImageMissing = noImages === undefined && choice.because !== undefined;
    return { image: undefined, because: choice.because, isImageMissing };
  }
  const image = pull?.image ?? found;
  if (choice.from !== 'image' || image === undefined) throw refusal(container, choice, failure);
  service?.noteUse(image);
  if (pull === undefined) {
    const text = `Container image "${container.image}" already present on machine`;
    events.about(pod, container.name).normal('Pulled', `${text} and can be accessed by the pod`);
  }
  return { image };
}

async function volumeLayers(
  options: ContainerImagesOptions,
  pod: Pod,
  { reference = '', pullPolicy }: ImageVolumeSource,
): Promise<readonly string[]> {
  const { service, noImages } = options;
  if (!service || noImages !== undefined) throw new Error('this node does not support images');
  const found = pullPolicy === 'Always' ? undefined : service.find(reference);
  if (found) return layersOf(service, found);
  if (pullPolicy === 'Never') throw new Error(`image "${reference}" is not present`);
  const secrets = await pullSecrets(options, pod);
  const request = { image: reference, secrets, onProgress: () => {} };
  return layersOf(service, await service.pull(request));
}

function layersOf(service: ImageService, image: NodeImage): readonly string[] {
  service.noteUse(image);
  return image.lowerDirectories;
}

/** Chooses the root file system from the current state, and returns the inputs too. */
function chooseNow(
  {
    service,
    noImages,
    lacksProgram,
  }: Pick<ContainerImagesOptions, 'service' | 'noImages'> & { lacksProgram: boolean },
  { pod, container }: { pod: Pod; container: Container },
  pull: Pull | undefined,
) {
  const { image = '' } = container;
  const mayBeHere = noImages === undefined && image !== HOST_IMAGE;
  const known = mayBeHere ? find(service, image) : undefined;
  const found = known instanceof ImageFailure ? undefined : known;
  // Checking the disk is necessary only for a missing image.
  const isMissing = mayBeHere && known === undefined;
  const outcome = pull?.outcome === 'running' ? undefined : pull?.outcome;
  const failure = known instanceof ImageFailure ? known : outcome;
  const choice = chooseRootFileSystem({
    container,
    noImages,
    lacksProgram,
    isPresent: found !== undefined,
    hasRun: isMissing && service?.hasRun(runOf(pod, container)) === true,
    pull: failure instanceof ImageFailure ? failure.kind : failure,
  });
  return { choice, failure: lacksProgram ? withoutStandIn(failure) : failure, found };
}

function withoutStandIn(failure: unknown): unknown {
  if (!(failure instanceof ImageFailure)) return failure;
  const text =
    "The host file system cannot be used instead, because the container's program is not found there";
  return new ImageFailure(failure.kind, `${failure.message.replace(/\.$/, '')}. ${text}.`);
}

/** Finds a local image, or returns the failure for an invalid name. */
function find(service: ImageService | undefined, image: string) {
  try {
    return service?.find(image);
  } catch (error) {
    const message = `Failed to apply default image tag "${image}": ${errorMessage(error)}`;
    return new ImageFailure('name', message);
  }
}

function asFailure(error: unknown): ImageFailure {
  return error instanceof ImageFailure ? error : new ImageFailure('failing', errorMessage(error));
}

function refusal(
  { image = '' }: Container,
  choice: RootChoice,
  failure: unknown,
): ContainerStartError {
  const reason = choice.from === 'nowhere' ? choice.reason : 'ErrImagePull';
  const never = `Container image "${image}" is not present with pull policy of Never`;
  const message =
    reason === 'ErrImageNeverPull'
      ? never
      : errorMessage(failure ?? `image "${image}" was not found`);
  return new ContainerStartError(reason, message);
}

async function fetchImage(
  options: ContainerImagesOptions,
  pod: Pod,
  container: Container,
): Promise<NodeImage> {
  const { service, clock } = options;
  const { image = '' } = container;
  const events = options.events.about(pod, container.name);
  if (!service) throw new ImageFailure('failing', 'this node does not support images');
  const startMs = monotonicMs(clock);
  let toldMs = startMs;
  const onProgress = ({ doneBytes, totalBytes }: PullProgress) => {
    if (monotonicMs(clock) - toldMs < PROGRESS_EVENT_MS) return;
    toldMs = monotonicMs(clock);
    events.normal('Pulling', `Pulling image "${image}": ${megabytes(doneBytes, totalBytes)}`);
  };
  events.normal('Pulling', `Pulling image "${image}"`);
  try {
    const secrets = await pullSecrets(options, pod);
    const pulled = await service.pull({ image, secrets, onProgress });
    const took = goDurationText(monotonicMs(clock) - startMs);
    const size = `Image size: ${pulled.sizeBytes} bytes.`;
    const text = `Successfully pulled image "${image}" in ${took} (${took} including waiting)`;
    events.normal('Pulled', `${text}. ${size}`);
    return pulled;
  } catch (error) {
    const failure = service.hasRun(runOf(pod, container)) ? error : withWayAround(error, container);
    events.warning('Failed', `Failed to pull image "${image}": ${errorMessage(failure)}`);
    throw failure;
  }
}

/** Adds the hint that a container with a `command` can run host programs without its image. */
function withWayAround(error: unknown, { command = [] }: Container): unknown {
  if (!(error instanceof ImageFailure) || command.length > 0) return error;
  if (error.kind !== 'unreachable' && error.kind !== 'missing') return error;
  const text =
    'If the container had a `command`, it would run that program from this machine instead';
  return new ImageFailure(error.kind, `${error.message.replace(/\.$/, '')}. ${text}.`);
}

/** Ignores missing pull secrets, because the image may need none. */
async function pullSecrets({ reader }: ContainerImagesOptions, pod: Pod): Promise<Secret[]> {
  const namespace = namespaceOf(pod);
  const names = (pod.spec?.imagePullSecrets ?? []).flatMap(({ name }) => name ?? []);
  const found = await Promise.all(names.map((name) => reader.secret({ namespace, name })));
  return found.filter((secret) => secret !== undefined);
}

function megabytes(done: number, total: number): string {
  const [part, whole] = [done, total].map((bytes) => Math.round(bytes / 1_000_000));
  return `${part} of ${whole} MB`;
}
