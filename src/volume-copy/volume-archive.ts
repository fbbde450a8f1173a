// Reads a volume as an archive, and writes one into a volume. Either counts as done only if every
// program succeeded and both ends of the stream have seen the same digest.
import { createHash } from 'node:crypto';
import { humanDuration } from '../api/meta/duration.ts';
import { systemClock } from '../base/clock.ts';
import { OrdinalError } from '../base/errors.ts';
import type { ExecOutcome } from '../client/exec.ts';
import { DIGEST, emptyScript, FAILED, LIST_TOOLS, packScript } from './archive-scripts.ts';
import { undeletableScript, unpackScript } from './archive-scripts.ts';
import type { Compression, DataKind, Packing } from './archive-scripts.ts';
import { decompress } from './decompress.ts';
import { outputOf, type Shell } from './helper-job.ts';
import { listOf, summarizeExtraction } from './plan/tar-messages.ts';
import { timeoutOf, type Work } from './work.ts';

export interface MountedVolume extends Packing {
  readonly path: string;
  /** For messages. */
  readonly claim: string;
}

export interface ImageTools {
  /** The best one that the image has. */
  readonly compression: Compression;
  readonly lacksGzip: boolean;
  readonly isRoot: boolean;
}

const NEEDS: Readonly<Record<DataKind | 'agent', readonly string[]>> = {
  tar: ['GNU tar', 'gzip', 'sha1sum', 'tee', 'find'],
  raw: ['GNU dd', 'gzip', 'sha1sum', 'tee'],
  agent: ['GNU tar', 'node'],
};

/** Throws OrdinalError `ORD_VOLUME_DATA` if the image lacks a program that is needed. */
export async function checkTools(
  shell: Shell,
  uses: readonly (keyof typeof NEEDS)[],
): Promise<ImageTools> {
  const tools = new Set((await outputOf(shell, LIST_TOOLS)).split('\n'));
  const has = (tool: string) => tools.has(tool) || (tool === 'gzip' && tools.has('zstd'));
  const missing = [...new Set(uses.flatMap((use) => NEEDS[use]))].filter((one) => !has(one));
  if (missing.length > 0) {
    const message = `the image of the helper pod has no ${missing.join(' and no ')}`;
    const action = 'choose another one with --image; on Alpine, add the packages tar and coreutils';
    throw new OrdinalError('ORD_VOLUME_DATA', message, { action });
  }
  const compression = tools.has('zstd') ? 'zst' : 'gz';
  return { compression, lacksGzip: !tools.has('gzip'), isRoot: tools.has('root') };
}

export async function readArchive(
  shell: Shell,
  volume: MountedVolume & { readonly onData: (piece: Buffer) => Promise<void> },
  work: Work,
): Promise<void> {
  const transfer = watchTransfer(`reading PVC ${volume.claim}`, work);
  const onStdout = async (piece: Buffer) => {
    transfer.add(piece);
    await volume.onData(piece);
  };
  const { signal } = transfer;
  const run = shell.exec(packScript(volume.path, volume), { onStdout, signal });
  const report = reportOf(await run.finally(transfer.end));
  if (report.failed.length > 0) throw transfer.failure(report);
  transfer.verify(report);
}

export async function writeArchive(
  shell: Shell,
  volume: MountedVolume & { readonly data: AsyncIterable<Buffer>; readonly tools: ImageTools },
  work: Work,
): Promise<void> {
  const { path, kind, claim, tools } = volume;
  const transfer = watchTransfer(`writing PVC ${claim}`, work);
  // A backup may have been written with a program that this image lacks.
  const isForeign = volume.compression === 'zst' ? tools.compression !== 'zst' : tools.lacksGzip;
  const foreign = isForeign ? volume.compression : undefined;
  async function* stdin() {
    for await (const piece of foreign ? decompress(volume.data, foreign) : volume.data) {
      transfer.add(piece);
      yield piece;
    }
  }
  const script = unpackScript(path, {
    kind,
    compression: foreign ? undefined : volume.compression,
  });
  const run = shell.exec(script, { stdin: stdin(), signal: transfer.signal });
  const report = reportOf(await run.finally(transfer.end));
  const { errors, warnings } = summarizeExtraction(report.messages, tools);
  const isTolerable = errors.length === 0 && report.messages.length > 0;
  if (report.failed.some((name) => name !== 'tar' || !isTolerable)) {
    throw transfer.failure({ ...report, messages: errors });
  }
  transfer.verify(report);
  for (const warning of warnings) work.warn(`PVC ${claim}: ${warning}`);
}

/** Throws OrdinalError `ORD_VOLUME_DATA` unless `emptyVolume` could delete every file. */
export async function checkDeletable(shell: Shell, volume: MountedVolume): Promise<void> {
  if (volume.kind === 'raw') return;
  const output = await outputOf(shell, undeletableScript(volume.path));
  const paths = output.split('\n').filter(Boolean);
  if (paths.length === 0) return;
  const names = listOf(paths.map((path) => `.${path.slice(volume.path.length)}`));
  const message = `the helper pod may not run as root, and cannot empty these directories of PVC ${volume.claim}: ${names}`;
  throw new OrdinalError('ORD_VOLUME_DATA', message);
}

export async function emptyVolume(shell: Shell, { path, kind }: MountedVolume): Promise<void> {
  await outputOf(shell, emptyScript(path, kind));
}

interface Report {
  /** The steps of the script that failed. */
  readonly failed: readonly string[];
  readonly digest: string | undefined;
  readonly messages: readonly string[];
}

function reportOf({ exitCode, stderr }: ExecOutcome): Report {
  const lines = stderr.toString().split('\n').filter(Boolean);
  // The programs of a pipe share standard error, so a mark may land in the middle of a message.
  const valuesOf = (mark: string) => lines.flatMap((line) => line.split(mark).slice(1));
  return {
    failed: [...valuesOf(FAILED), ...(exitCode === 0 ? [] : [`exit code ${exitCode}`])],
    digest: valuesOf(DIGEST)[0],
    messages: unmarked(stderr.toString()).split('\n').filter(Boolean),
  };
}

const unmarked = (text: string) =>
  text.replaceAll(new RegExp(`(${FAILED}|${DIGEST}).*\n`, 'g'), '');

/** Computes the digest of a stream, and aborts it when no data passes for too long. */
function watchTransfer(what: string, work: Work) {
  const hash = createHash('sha1');
  const stall = new AbortController();
  const timeoutMs = timeoutOf(work);
  const startTimer = () =>
    systemClock.schedule(timeoutMs, () => {
      const message = `timed out ${what}: no data has passed for ${humanDuration(timeoutMs)}`;
      stall.abort(new OrdinalError('ORD_TIMEOUT', message));
    });
  let timer = startTimer();
  let bytes = 0;
  const failure = ({ failed, messages }: Pick<Report, 'failed' | 'messages'>) => {
    const reason = messages.length > 0 ? listOf(messages, '; ') : `${failed.join(', ')} failed`;
    return new OrdinalError('ORD_VOLUME_DATA', `${what} failed: ${reason}`);
  };
  return {
    signal: stall.signal,
    failure,
    end: () => timer.cancel(),
    add(piece: Buffer) {
      hash.update(piece);
      bytes += piece.length;
      timer.cancel();
      timer = startTimer();
    },
    verify({ digest }: Report) {
      if (digest === hash.digest('hex')) return;
      const message = `the stream was cut off or changed on its way (${bytes} bytes seen here)`;
      throw failure({ failed: [], messages: [message] });
    },
  };
}
