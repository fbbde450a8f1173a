// `ordinal image pull`: the same pull as for a pod, with the user's logins.
import { dataDirectory } from '../../cluster/host/directory/data-directory.ts';
import { openImages } from '../../cluster/host/image/place-images.ts';
import type { MachineImages } from '../../cluster/node/image/machine-images.ts';
import { familiarReference, parseImageReference } from '../../cluster/node/image/reference.ts';
import { formatBytes } from '../../core/api/meta/byte-size.ts';
import { errorMessage } from '../../core/base/errors.ts';
import { INTERRUPTED, onStopSignal } from '../../core/base/until-stopped.ts';
import { progressLine } from '../progress-line.ts';
import { shortId } from './image-list.ts';

/**
 * Resolves with the exit code, which is 1 if any pull failed. A failure does not stop the other
 * pulls.
 */
export async function pullImages(dataDir: string, names: readonly string[]): Promise<number> {
  for (const name of names) parseImageReference(name);
  return await interruptible(async (signal) => {
    const images = await openImages(dataDirectory(dataDir));
    let code = 0;
    for (const name of names) {
      if (!(await pullOne(images, name, signal))) code = 1;
      signal.throwIfAborted();
    }
    return code;
  });
}

async function pullOne(images: MachineImages, name: string, signal: AbortSignal): Promise<boolean> {
  const output = process.stderr;
  const show = progressLine();
  show?.({ what: `pulling ${name}`, bytes: 0, totalBytes: undefined });
  try {
    const image = await images.pull({
      image: name,
      secrets: [],
      signal,
      onProgress: ({ doneBytes: bytes, totalBytes }) =>
        show?.({
          what: `${bytes < totalBytes ? 'pulling' : 'unpacking'} ${name}`,
          bytes,
          totalBytes,
        }),
      onWarning(text) {
        show?.(undefined);
        output.write(`ordinal: ${text}\n`);
      },
    });
    show?.(undefined);
    const about = `${shortId(image)}, ${formatBytes(image.sizeBytes)}`;
    process.stdout.write(`pulled ${familiarReference(parseImageReference(name))} (${about})\n`);
    return true;
  } catch (error) {
    show?.(undefined);
    if (!signal.aborted) output.write(`ordinal: ${errorMessage(error)}\n`);
    return false;
  }
}

/**
 * Runs `work` with a signal that aborts on Ctrl-C, so that it can clean up. If `work` then throws,
 * the exit code is INTERRUPTED. A second Ctrl-C exits at once, and the next process that opens the
 * store removes the leftovers.
 */
export async function interruptible(
  work: (signal: AbortSignal) => Promise<number>,
): Promise<number> {
  const stop = new AbortController();
  const listening = onStopSignal(
    () => stop.abort(),
    () => process.exit(INTERRUPTED),
  );
  try {
    return await work(stop.signal);
  } catch (error) {
    if (stop.signal.aborted) return INTERRUPTED;
    throw error;
  } finally {
    listening.stop();
  }
}
