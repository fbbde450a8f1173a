// Removes unused images when the disk fills, and reports the result in node events.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { sleep, type Clock } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import type { ImageService, FreedImageSpace } from './image/image-service.ts';
import type { PodEventSink } from './pod-events.ts';

export interface ImageGarbageCollectorOptions {
  readonly service: Pick<ImageService, 'makeRoom'>;
  readonly nodeName: string;
  readonly events: PodEventSink;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * The interval between disk checks. A check costs one system call, and a large pull can fill a disk
 * within minutes.
 */
const POLL_MS = 60_000;
/** The most image names in one event, whose message is limited to 1024 bytes. */
const NAMES_MAX = 8;

export class ImageGarbageCollector implements Runnable {
  readonly #options: ImageGarbageCollectorOptions;
  readonly #abort = new AbortController();
  #flight: Promise<void> | undefined;
  /**
   * Whether the last cleanup freed too little space. A shortage is reported only when it begins.
   */
  #isShort = false;

  constructor(options: ImageGarbageCollectorOptions) {
    this.#options = options;
  }

  async start(): Promise<void> {
    this.#flight = this.#repeat();
  }

  async stop(): Promise<void> {
    this.#abort.abort();
    await this.#flight;
  }

  /** Removes images if the disk is nearly full. Never rejects. */
  async makeRoom(): Promise<void> {
    const { service, logger } = this.#options;
    try {
      const made = await service.makeRoom();
      const { wantedBytes, freedBytes, names } = made;
      if (freedBytes > 0)
        logger.info('unused images were removed to free disk space', { freedBytes, names });
      if (names.length > 0) this.#tell('Normal', 'ImagesRemoved', removal(names));
      const isShort = freedBytes < wantedBytes;
      if (isShort && !this.#isShort) this.#complain(made);
      this.#isShort = isShort;
    } catch (error) {
      logger.warn('cannot remove unused images to free disk space', { error: errorMessage(error) });
    }
  }

  async #repeat(): Promise<void> {
    const { signal } = this.#abort;
    for (;;) {
      await sleep(this.#options.clock, POLL_MS, signal);
      if (signal.aborted) return;
      await this.makeRoom();
    }
  }

  #complain({ wantedBytes, freedBytes, kept }: FreedImageSpace): void {
    const found = `Attempted to free ${wantedBytes} bytes, but only found ${freedBytes} bytes`;
    const message = `Failed to garbage collect required amount of images. ${found} eligible to free.`;
    this.#tell('Warning', 'FreeDiskSpaceFailed', `${message}${kept.length > 0 ? stay(kept) : ''}`);
    const facts = { wantedBytes, freedBytes, kept };
    this.#options.logger.warn('the disk is nearly full, and no more images can be removed', facts);
  }

  #tell(type: 'Normal' | 'Warning', reason: string, message: string): void {
    const { nodeName, events } = this.#options;
    // Node events use the node's name as its UID.
    const metadata = { name: nodeName, uid: nodeName };
    const node: KubernetesObject = { apiVersion: 'v1', kind: 'Node', metadata };
    events.event(node, type, { reason, message });
  }
}

const removal = (names: readonly string[]) =>
  'The disk is nearly full, so these unused images were removed and will be pulled again ' +
  `when needed: ${some(names)}.`;

const stay = (names: readonly string[]) =>
  ' These unused images were kept because they were loaded and cannot be pulled again: ' +
  `${some(names)}. To remove one, run \`ordinal image rm NAME\`.`;

function some(names: readonly string[]): string {
  const rest = names.length - NAMES_MAX;
  return `${names.slice(0, NAMES_MAX).join(', ')}${rest > 0 ? ` and ${rest} more` : ''}`;
}
