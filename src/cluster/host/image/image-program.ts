// The helper process that pulls images for a server. Unlike the server, it runs in the host
// network. It starts with the first request, and exits with the server or when idle.
import { errorMessage } from '../../../core/base/errors.ts';
import type { ImageReply, ImageRequest } from '../../node/image/image-messages.ts';
import { ImageFailure } from '../../node/image/image-service.ts';
import { openMachineImages, type MachineImages } from '../../node/image/machine-images.ts';
import { machineUser } from './place-images.ts';

const IDLE_MS = 60_000;
/** The minimum interval between progress reports. */
const PROGRESS_MS = 200;

let images: Promise<MachineImages> | undefined;
let underWay = 0;
let idle = setTimeout(() => process.exit(), IDLE_MS);
const ended = new AbortController();

process.on('message', (request: ImageRequest) => {
  if (request.kind === 'open') images = openMachineImages(request.options, machineUser());
  else void serve(request);
});
process.on('disconnect', () => {
  ended.abort();
  process.exit();
});

async function serve(request: Exclude<ImageRequest, { kind: 'open' }>): Promise<void> {
  underWay++;
  clearTimeout(idle);
  const { id } = request;
  try {
    answer({ kind: 'done', id, ...(await carryOut(request)) });
  } catch (error) {
    const kind = error instanceof ImageFailure ? error.kind : 'failing';
    answer({ kind: 'failed', id, failure: { kind, message: errorMessage(error) } });
  }
  if (--underWay === 0) idle = setTimeout(() => process.exit(), IDLE_MS);
}

async function carryOut(
  request: Exclude<ImageRequest, { kind: 'open' }>,
): Promise<Pick<Extract<ImageReply, { kind: 'done' }>, 'collected'>> {
  const opened = await images;
  if (!opened) throw new Error('the store was not opened');
  const { id } = request;
  if (request.kind === 'collect') {
    return { collected: await opened.store.collectGarbage(request.garbage) };
  }
  let toldMs = 0;
  await opened.pull({
    image: request.image,
    secrets: request.secrets,
    signal: ended.signal,
    onProgress(progress) {
      const nowMs = performance.now();
      if (nowMs - toldMs < PROGRESS_MS) return;
      toldMs = nowMs;
      answer({ kind: 'progress', id, progress });
    },
    onWarning: (text) => answer({ kind: 'warning', id, text }),
  });
  return {};
}

function answer(reply: ImageReply): void {
  process.send?.(reply, undefined, {}, () => {});
}
