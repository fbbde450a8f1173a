// The server's image service. It reads the store directly, and has missing images pulled by a
// helper process in the host's network.
import { existsSync, mkdirSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../../../core/base/clock.ts';
import { systemErrorCode } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { bytesToFree, type DiskUse } from '../plan/node-images.ts';
import { digestOf } from './digest.ts';
import type { ImageChannel, ImageReply, ImageRequest } from './image-messages.ts';
import {
  ImageFailure,
  type FreedImageSpace,
  type ImageRun,
  type ImageService,
  type NodeImage,
  type PullRequest,
} from './image-service.ts';
import type { MachineImagesOptions } from './machine-images.ts';
import { formatReference, parseImageReference } from './reference.ts';
import { digestName } from './store/digest.ts';
import { imageFile, imageIdOf, readImage, readNames, readRecords } from './store/image-records.ts';
import { IMAGE_NAMES_DIRECTORY } from './store/store-context.ts';
import { markImageInUse, registerCluster } from './store/store-users.ts';

export interface StoredImagesOptions {
  readonly machine: MachineImagesOptions;
  readonly channel: ImageChannel;
  /** The records of this cluster's containers. */
  readonly runtimeDirectory: string;
  /** Reports the usage of the file system that contains the directory. */
  readonly diskUse: (directory: string) => DiskUse;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Recently used images are kept, because their container may still be being created. */
const YOUNG_MS = 120_000;

/** A directory with one marker file for each image name that a container has run from. */
const RAN = 'ran';

type Done = Extract<ImageReply, { kind: 'done' }>;

interface Waiting {
  readonly listeners: Set<PullRequest['onProgress']>;
  readonly resolve: (reply: Done) => void;
  readonly reject: (error: Error) => void;
}

/** The records that a run leaves. */
const namesOf = ({ image, container }: ImageRun) => [
  canonical(image),
  ...(container === undefined ? [] : [`container ${container}`]),
];

export function createStoredImages(options: StoredImagesOptions): ImageService {
  const { clock, runtimeDirectory } = options;
  const { directory } = options.machine;
  registerCluster(directory, runtimeDirectory, clock.now());
  const images = cachedImages(directory, clock);
  const pulls = new Map<string, { done: Promise<NodeImage>; listeners: Waiting['listeners'] }>();
  const ask = requester(options);
  const ranFile = (folder: string, name: string) => join(folder, RAN, digestName(digestOf(name)));
  const ran = new Set<string>();
  const isNoted = (name: string) => {
    // Also checks the image store, where an early build kept the markers before the store was
    // shared.
    const exists = () => [runtimeDirectory, directory].some((at) => existsSync(ranFile(at, name)));
    if (!ran.has(name) && exists()) ran.add(name);
    return ran.has(name);
  };

  const fetch = async (request: PullRequest, listeners: Waiting['listeners']) => {
    const { image, secrets } = request;
    await ask((id) => ({ kind: 'pull', id, image, secrets }), listeners);
    images.forget();
    const found = images.find(canonical(image));
    if (found) return found;
    throw new ImageFailure('failing', `${image} was removed immediately after it was pulled`);
  };

  let makingRoom: Promise<FreedImageSpace> | undefined;
  const makeRoom = async (): Promise<FreedImageSpace> => {
    const enough = { wantedBytes: 0, freedBytes: 0, names: [], kept: [] };
    if (!existsSync(directory)) return enough;
    registerCluster(directory, runtimeDirectory, clock.now());
    const wantedBytes = bytesToFree(options.diskUse(directory));
    if (wantedBytes === 0) return enough;
    const garbage = { bytes: wantedBytes, youngMs: YOUNG_MS };
    const { collected } = await ask((id) => ({ kind: 'collect', id, garbage }), new Set());
    return { ...enough, ...collected, wantedBytes };
  };

  return {
    find: (image) => images.find(canonical(image)),
    list: () => images.list(),
    pull(request) {
      const name = canonical(request.image);
      // Share a running pull only if the credentials are the same, because other credentials may
      // give a different result.
      const key = JSON.stringify([name, request.secrets.map(({ data }) => data)]);
      const running = pulls.get(key);
      running?.listeners.add(request.onProgress);
      if (running) return running.done;
      const listeners = new Set([request.onProgress]);
      const done = fetch(request, listeners).finally(() => pulls.delete(key));
      pulls.set(key, { done, listeners });
      return done;
    },
    hasRun: (run) => namesOf(run).some(isNoted),
    noteUse({ id }) {
      touch(imageFile(options.machine, id), clock);
      markImageInUse(directory, runtimeDirectory, id);
    },
    noteRun(run) {
      for (const name of namesOf(run).filter((candidate) => !isNoted(candidate))) {
        mkdirSync(join(runtimeDirectory, RAN), { recursive: true });
        writeFileSync(ranFile(runtimeDirectory, name), `${name}\n`);
      }
    },
    makeRoom: () => (makingRoom ??= makeRoom().finally(() => (makingRoom = undefined))),
  };
}

/** Records the last use of an image in the timestamp of its file. */
function touch(file: string, clock: Clock): void {
  const seconds = clock.now() / 1000;
  try {
    utimesSync(file, seconds, seconds);
  } catch (error) {
    // The image may have been removed while a container still has it mounted.
    if (systemErrorCode(error) !== 'ENOENT') throw error;
  }
}

function canonical(image: string): string {
  return formatReference(parseImageReference(image));
}

/**
 * The resolution of file timestamps. The cache is not trusted for this long after a change, because
 * a second change could have the same timestamp.
 */
const TICK_MS = 20;

/** Caches image lookups until a name changes, because every pod sync needs them. */
function cachedImages(directory: string, clock: Clock) {
  const context = { directory };
  let changedMs: number | undefined;
  const found = new Map<string, NodeImage | undefined>();
  let all: readonly NodeImage[] | undefined;
  const forget = () => {
    found.clear();
    all = undefined;
  };
  const fresh = () => {
    const nowMs = statSync(join(directory, IMAGE_NAMES_DIRECTORY), {
      throwIfNoEntry: false,
    })?.mtimeMs;
    if (nowMs !== changedMs || clock.now() - (nowMs ?? 0) < TICK_MS) forget();
    changedMs = nowMs;
    return nowMs !== undefined;
  };
  return {
    forget,
    find(name: string): NodeImage | undefined {
      if (!fresh()) return undefined;
      if (!found.has(name)) {
        const id = imageIdOf(context, name);
        found.set(name, id === undefined ? undefined : readImage(context, id));
      }
      return found.get(name);
    },
    list(): readonly NodeImage[] {
      if (!fresh()) return [];
      if (all) return all;
      const names = readNames(context);
      all = readRecords(context).flatMap(({ id }) => readImage(context, id, names) ?? []);
      return all;
    },
  };
}

/** Sends requests and settles them as the replies come. */
function requester({ machine, channel, logger }: StoredImagesOptions) {
  const waiting = new Map<number, Waiting>();
  let lastId = 0;
  let isOpen = false;
  channel.listen((reply) => {
    if (reply) return settle(waiting, reply, logger);
    isOpen = false;
    const ended = new ImageFailure('failing', 'the process that pulls images has exited');
    for (const { reject } of waiting.values()) reject(ended);
    waiting.clear();
  });
  return (request: (id: number) => ImageRequest, listeners: Waiting['listeners']) => {
    if (!isOpen) channel.send({ kind: 'open', options: machine });
    isOpen = true;
    const id = ++lastId;
    return new Promise<Done>((resolve, reject) => {
      waiting.set(id, { listeners, resolve, reject });
      channel.send(request(id));
    });
  };
}

function settle(waiting: Map<number, Waiting>, reply: ImageReply, logger: Logger): void {
  const call = waiting.get(reply.id);
  if (reply.kind === 'warning') logger.warn(reply.text);
  if (reply.kind === 'progress') for (const tell of call?.listeners ?? []) tell(reply.progress);
  if (reply.kind !== 'done' && reply.kind !== 'failed') return;
  waiting.delete(reply.id);
  if (reply.kind === 'done') call?.resolve(reply);
  else call?.reject(new ImageFailure(reply.failure.kind, reply.failure.message));
}
