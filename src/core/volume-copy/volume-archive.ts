// Reads a volume as an archive, and writes one into a volume. Either counts as done only if every
// program succeeded and both ends of the stream have seen the same digest.
import { createHash } from 'node:crypto';
import { humanDuration } from '../api/meta/duration.ts';
import { systemClock } from '../base/clock.ts';
import { OrdinalError } from '../base/errors.ts';
import type { ExecOutcome } from '../client/exec.ts';
import type { WritablePath } from '../volume-guard/plan/reason.ts';
import {
  CHECKPOINT,
  CHECKPOINT_BYTES,
  CONTENT_DIGEST_LINE_PREFIX,
  DIGEST_LINE_PREFIX,
  emptyVolumeScript,
  FAILURE_LINE_PREFIX,
  inspectScript,
  LIST_TOOLS_SCRIPT,
  listScript,
  packScript,
  packSelection,
  SCRIPT_END_LINE_PREFIX,
  unpackScript,
  withBoundedInput,
  type ArchiveFormat,
  type Compression,
  type DataKind,
  type FileSelection,
  type SelectionOutput,
} from './archive-scripts.ts';
import { decompress } from './decompress.ts';
import { outputOf, type Shell } from './helper-job.ts';
import { timeoutOf, type OperationContext } from './operation-context.ts';
import { OutputReceipt } from './output-receipt.ts';
import { abbreviatedList, summarizeExtraction } from './plan/tar-messages.ts';

export interface MountedVolume extends ArchiveFormat {
  readonly path: string;
  /** For messages. */
  readonly claim: string;
}

export type WithWritablePath<Volume> = Volume & { readonly path: WritablePath };

export interface ImageTools {
  /** The best compression that the image has. */
  readonly compression: Compression;
  readonly lacksGzip: boolean;
  readonly isRoot: boolean;
  /** The image has the programs that `listFiles` and `prepareSelection` need. */
  readonly canSelect: boolean;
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
  const tools = new Set((await outputOf(shell, LIST_TOOLS_SCRIPT)).split('\n'));
  const has = (tool: string) => tools.has(tool) || (tool === 'gzip' && tools.has('zstd'));
  const missing = [...new Set(uses.flatMap((use) => NEEDS[use]))].filter((tool) => !has(tool));
  if (missing.length > 0) {
    const message = `the image of the helper pod has no ${missing.join(' and no ')}`;
    const action = 'choose another one with --image; on Alpine, add the packages tar and coreutils';
    throw new OrdinalError('ORD_VOLUME_DATA', message, { action });
  }
  const compression = tools.has('zstd') ? 'zst' : 'gz';
  const canSelect = tools.has('GNU find') && tools.has('GNU dd');
  return { compression, lacksGzip: !tools.has('gzip'), isRoot: tools.has('root'), canSelect };
}

export interface VolumeReadRequest extends MountedVolume {
  readonly onData: (piece: Buffer) => Promise<void> | void;
  /** Receives how many bytes of files tar has read so far. */
  readonly onRead?: (bytes: number) => void;
}

export async function readArchive(
  shell: Shell,
  volume: VolumeReadRequest,
  work: OperationContext,
): Promise<void> {
  await readOutput(
    shell,
    { ...volume, script: packScript(volume.path, volume) },
    watchReading(volume, work),
  );
}

/** Passes the records of `listScript` to `onData`. */
export async function listFiles(
  shell: Shell,
  volume: VolumeReadRequest,
  work: OperationContext,
): Promise<void> {
  await readOutput(
    shell,
    { ...volume, script: listScript(volume.path, volume.excluded) },
    watchReading(volume, work),
  );
}

export interface PreparedSelection {
  /** Returns the digest of the uncompressed archive, if it was asked for. */
  read(): Promise<string | undefined>;
  /** Ends the script if it has not been read. */
  cancel(): Promise<void>;
}

/**
 * Starts the script that archives a selection of files. The script waits for its input until `read`
 * is called. Connecting to the pod takes as long as reading several MiB, so call this while the
 * previous selection is still being read.
 */
export function prepareSelection(
  shell: Shell,
  volume: VolumeReadRequest & FileSelection & SelectionOutput,
  work: OperationContext,
): PreparedSelection {
  const { script, input } = packSelection(volume.path, volume, volume);
  let decide = (_isWanted: boolean) => {};
  const decision = new Promise<boolean>((resolve) => (decide = resolve));
  const onData = async (piece: Buffer) => {
    if (await decision) await volume.onData(piece);
  };
  const transfer = watchReading(volume, work);
  // Stops the inactivity timeout, which must not run until `read` is called.
  transfer.end();
  const reading = readOutput(
    shell,
    { ...volume, script, input, isWanted: decision, onData },
    transfer,
  );
  const ended = reading.then(ignore, ignore);
  return {
    async read() {
      transfer.extend();
      decide(true);
      return (await reading.finally(transfer.end)).content;
    },
    async cancel() {
      decide(false);
      transfer.abort();
      await ended;
    },
  };
}

const ignore = () => {};
const watchReading = ({ claim }: MountedVolume, work: OperationContext) =>
  watchTransfer(`reading PVC ${claim}`, work);

interface ScriptReader extends VolumeReadRequest {
  readonly script: string;
  readonly input?: Buffer;
  /** The script gets its input when this resolves. */
  readonly isWanted?: Promise<boolean>;
}

async function readOutput(
  shell: Shell,
  { script, input = Buffer.alloc(0), isWanted, onData, onRead }: ScriptReader,
  transfer: ReturnType<typeof watchTransfer>,
): Promise<Report> {
  const receipt = new OutputReceipt(transfer.digestSoFar);
  async function* stdin() {
    if ((await isWanted) === false) return;
    yield input;
    await receipt.confirmed;
  }
  const onStdout = async (piece: Buffer) => {
    transfer.add(piece);
    await receipt.whileTaking(onData(piece));
  };
  let checkpoints = 0;
  const onStderr = (piece: Buffer) => {
    receipt.onStderr(piece);
    const count = piece.toString().split(CHECKPOINT).length - 1;
    if (count === 0) return;
    checkpoints += count;
    transfer.extend();
    onRead?.(checkpoints * CHECKPOINT_BYTES);
  };
  const streams = { stdin: stdin(), onStdout, onStderr, signal: transfer.signal };
  try {
    const report = reportOf(await shell.exec(withBoundedInput(script, input.length), streams));
    if (report.failed.length > 0) throw transfer.failure(report);
    transfer.verify(report);
    return report;
  } finally {
    transfer.end();
    receipt.end();
  }
}

export interface IncomingArchive extends MountedVolume {
  readonly data: AsyncIterable<Buffer>;
  /** The size of `data`, for reporting progress. */
  readonly bytes?: number | undefined;
  readonly tools: ImageTools;
}

/**
 * Archives above this size are flushed to disk while they are unpacked. A smaller one is complete
 * before a second flush could start.
 */
const EARLY_FLUSH_BYTES = 16 * 2 ** 20;

export async function writeArchive(
  shell: Shell,
  volume: WithWritablePath<IncomingArchive>,
  work: OperationContext,
): Promise<void> {
  const { path, claim, tools } = volume;
  const flushesEarly = (volume.bytes ?? 0) > EARLY_FLUSH_BYTES;
  const scriptFor = (packing: ArchiveFormat) => unpackScript(path, { ...packing, flushesEarly });
  const sending = { ...volume, scriptFor, what: `writing PVC ${claim}` };
  const { transfer, report } = await sendArchive(shell, sending, work);
  const { errors, warnings } = summarizeExtraction(report.messages, tools);
  const isTolerable = errors.length === 0 && report.messages.length > 0;
  if (report.failed.some((name) => name !== 'tar' || !isTolerable)) {
    throw transfer.failure({ ...report, messages: errors });
  }
  transfer.verify(report);
  for (const warning of warnings) work.warn(`PVC ${claim}: ${warning}`);
}

/** Reads a whole archive in the pod without writing, and passes on what `inspectScript` prints. */
export async function inspectArchive(
  shell: Shell,
  volume: IncomingArchive & { readonly onStdout: (piece: Buffer) => void },
  work: OperationContext,
): Promise<void> {
  const what = `checking the backup of PVC ${volume.claim}`;
  const sending = { ...volume, scriptFor: inspectScript, what };
  const { transfer, report } = await sendArchive(shell, sending, work);
  if (report.failed.length > 0) throw transfer.failure(report);
  transfer.verify(report);
}

interface Sending extends IncomingArchive {
  readonly what: string;
  readonly scriptFor: (packing: ArchiveFormat) => string;
  readonly onStdout?: (piece: Buffer) => void;
}

async function sendArchive(shell: Shell, sending: Sending, work: OperationContext) {
  const { what, kind, compression, tools, onStdout } = sending;
  const transfer = watchTransfer(what, work);
  // The backup may be compressed in a format for which this helper image has no tool.
  const isForeign = compression === 'zst' ? tools.compression !== 'zst' : tools.lacksGzip;
  const foreign = isForeign ? compression : undefined;
  async function* counted() {
    let bytes = 0;
    for await (const part of sending.data) {
      yield part;
      bytes += part.length;
      work.onProgress?.({ what, bytes, totalBytes: sending.bytes });
    }
  }
  async function* stdin() {
    for await (const piece of foreign ? decompress(counted(), foreign) : counted()) {
      transfer.add(piece);
      yield piece;
    }
  }
  const script = sending.scriptFor({ kind, compression: foreign ? undefined : compression });
  try {
    const streams = { stdin: stdin(), signal: transfer.signal, ...(onStdout && { onStdout }) };
    return { transfer, report: reportOf(await shell.exec(script, streams)) };
  } finally {
    transfer.end();
    work.onProgress?.(undefined);
  }
}

export async function emptyVolume(
  shell: Shell,
  { path, kind }: WithWritablePath<MountedVolume>,
): Promise<void> {
  await outputOf(shell, emptyVolumeScript(path, kind));
}

interface Report {
  /** The steps of the script that failed. */
  readonly failed: readonly string[];
  readonly digest: string | undefined;
  readonly content: string | undefined;
  readonly messages: readonly string[];
}

function reportOf({ exitCode, stderr }: ExecOutcome): Report {
  // Search for the scripts' markers anywhere in a line. The programs of a pipe share standard
  // error, so a marker may appear in the middle of another message.
  const text = stderr.toString();
  const valuesOf = (mark: string) =>
    [...text.matchAll(new RegExp(`${mark}(.*)`, 'g'))].map(([, value = '']) => value);
  const marks = new RegExp(
    `(${FAILURE_LINE_PREFIX}|${DIGEST_LINE_PREFIX}|${CONTENT_DIGEST_LINE_PREFIX}|${SCRIPT_END_LINE_PREFIX}).*\n`,
    'g',
  );
  const checkpoints = new RegExp(`(tar: )?${CHECKPOINT}\n?`, 'g');
  return {
    failed: [
      ...valuesOf(FAILURE_LINE_PREFIX),
      ...(exitCode === 0 ? [] : [`exit code ${exitCode}`]),
    ],
    digest: valuesOf(DIGEST_LINE_PREFIX)[0],
    content: valuesOf(CONTENT_DIGEST_LINE_PREFIX)[0],
    messages: text.replaceAll(marks, '').replaceAll(checkpoints, '').split('\n').filter(Boolean),
  };
}

/** Computes the digest of a stream, and aborts it when no data passes for too long. */
function watchTransfer(what: string, work: OperationContext) {
  const hash = createHash('sha1');
  const stall = new AbortController();
  const timeoutMs = timeoutOf(work);
  const startTimer = () =>
    systemClock.schedule(timeoutMs, () => {
      const message = `timed out ${what}: no data has passed for ${humanDuration(timeoutMs)}`;
      stall.abort(new OrdinalError('ORD_TIMEOUT', message));
    });
  let timer = startTimer();
  const extend = () => {
    timer.cancel();
    timer = startTimer();
  };
  let bytes = 0;
  const failure = ({ failed, messages }: Pick<Report, 'failed' | 'messages'>) => {
    const reason =
      messages.length > 0 ? abbreviatedList(messages, '; ') : `${failed.join(', ')} failed`;
    return new OrdinalError('ORD_VOLUME_DATA', `${what} failed: ${reason}`);
  };
  return {
    signal: stall.signal,
    failure,
    end: () => timer.cancel(),
    abort: () => stall.abort(),
    add(piece: Buffer) {
      hash.update(piece);
      bytes += piece.length;
      extend();
    },
    extend,
    digestSoFar: () => hash.copy().digest('hex'),
    verify({ digest }: Report) {
      if (digest === hash.copy().digest('hex')) return;
      const message = `the stream was cut off or changed on its way (${bytes} bytes seen here)`;
      throw failure({ failed: [], messages: [message] });
    },
  };
}
