// Imports locally built images from the host's Docker or Podman.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { OrdinalError, systemErrorCode } from '../../../core/base/errors.ts';
import { parseImageReference } from '../../node/image/reference.ts';

/** Each container engine's arguments for writing an image to stdout in its cheapest format. */
const ENGINES: Readonly<Record<string, readonly string[]>> = {
  docker: ['save'],
  podman: ['save', '--format', 'docker-archive'],
};

const run = promisify(execFile);

/** The longest error output of an engine that is kept. */
const COMPLAINT_LENGTH_MAX = 2000;

export interface SaveOptions<T> {
  readonly signal: AbortSignal;
  /** Looks up an image in the store by its ID. If the image is found, the export is skipped. */
  readonly find: (id: string) => Promise<T | undefined>;
  /** Consumes the archive as a stream. */
  readonly read: (archive: Readable, id: string | undefined) => Promise<T>;
}

/**
 * Throws OrdinalError `ORD_IMAGE_ARCHIVE` if the source, which is not an existing file, looks like
 * a file name.
 */
export function assertNoFileName(source: string): void {
  if (!/^\.{0,2}\/|\\|\.(tar|tgz|tar\.\w+)$/.test(source)) return;
  throw new OrdinalError('ORD_IMAGE_ARCHIVE', `the file ${source} does not exist`);
}

/**
 * Exports the image from the first container engine that has it. Throws OrdinalError
 * `ORD_IMAGE_LOAD`.
 */
export async function saveFromEngine<T>(
  name: string,
  { signal, find, read }: SaveOptions<T>,
): Promise<T> {
  parseImageReference(name);
  const complaints: string[] = [];
  for (const [engine, words] of Object.entries(ENGINES)) {
    const id = await idOf(engine, name, signal);
    const found = id === undefined ? undefined : await find(id);
    if (found !== undefined) return found;
    const take = (archive: Readable) => read(archive, id);
    const saved = await save([engine, ...words, name], { signal, read: take });
    if ('value' in saved) return saved.value;
    if (saved.complaint !== undefined) complaints.push(`${engine}: ${saved.complaint}`);
  }
  const why =
    complaints.length > 0 ? complaints.join('; ') : 'neither docker nor podman is installed';
  throw new OrdinalError('ORD_IMAGE_LOAD', `${name} is neither a file nor a local image: ${why}`, {
    action:
      'specify an archive or an image in the local Docker or Podman; use `ordinal image pull` for a registry',
  });
}

/** The image ID, or undefined if the container engine does not report it. */
async function idOf(
  engine: string,
  name: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const args = ['image', 'inspect', '--format', '{{.Id}}', name];
  const { stdout } = await run(engine, args, { signal }).catch(() => ({ stdout: '' }));
  signal.throwIfAborted();
  const digits = /^(?:sha256:)?([0-9a-f]{64})\s*$/.exec(stdout)?.[1];
  return digits && `sha256:${digits}`;
}

async function save<T>(
  [command = '', ...args]: readonly string[],
  { signal, read }: { signal: AbortSignal; read: (archive: Readable) => Promise<T> },
): Promise<{ value: T } | { complaint: string | undefined }> {
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'], signal });
  let complaint = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    complaint = (complaint + text).slice(0, COMPLAINT_LENGTH_MAX);
  });
  const ended = once(child, 'close').then(
    ([code]) => code as number | null,
    (error: unknown) => error,
  );
  try {
    return { value: await read(child.stdout) };
  } catch (error) {
    child.stdout.destroy();
    signal.throwIfAborted();
    const end = await ended;
    if (systemErrorCode(end) === 'ENOENT') return { complaint: undefined };
    // If the container engine succeeded, the read error is the cause. Otherwise the engine's error
    // explains the truncated archive.
    if (end === 0) throw error;
    return { complaint: complaint.trim() || 'the command failed' };
  }
}
