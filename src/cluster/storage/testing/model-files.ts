// Replaces node:fs in the bundle of the store that scripts/store-sim.mjs builds, so that file calls
// go to an in-memory disk. It implements only the functions that the log uses.
import { type ModelDisk, PowerCut } from './model-disk.ts';

let disk: ModelDisk;

/** Directs all further calls to the disk `next`. */
export function useDisk(next: ModelDisk): void {
  disk = next;
}

/** A promise that never settles, for calls after a power cut. */
const never = () => new Promise<never>(() => {});

/** An asynchronous call, bound to the disk that was current when it began. */
async function call<T>(name: string, work: (own: ModelDisk) => T): Promise<T> {
  const own = disk;
  await Promise.resolve();
  try {
    own.enter(name);
    return work(own);
  } catch (error) {
    if (error instanceof PowerCut) return never();
    throw error;
  }
}

function callSync<T>(name: string, work: (own: ModelDisk) => T): T {
  disk.enter(name);
  return work(disk);
}

const O_DSYNC = 4096;
const isWindows = process.platform === 'win32';

export const constants = { O_RDWR: 2, ...(isWindows ? {} : { O_DSYNC }) };

/**
 * The descriptors opened with O_DSYNC, whose writes are durable when they return. Only Linux
 * guarantees this.
 */
const writingThrough = new Set<number>();

export const existsSync = (path: string) => callSync('exists', (own) => own.has(path));
export const readdirSync = (path: string) => callSync('readdir', (own) => own.list(path));
export const mkdirSync = (path: string) => callSync('mkdir', (own) => own.makeDirectory(path));
export const openSync = (path: string, flags: number | string) =>
  callSync('open', (own) => {
    const descriptor = own.openFile(path);
    const isThrough = process.platform === 'linux' && (Number(flags) & O_DSYNC) !== 0;
    if (isThrough) writingThrough.add(descriptor);
    else writingThrough.delete(descriptor);
    return descriptor;
  });
export const rmSync = (path: string, { force = false } = {}) =>
  callSync('rm', (own) => own.remove(path, force));
export const fstatSync = (descriptor: number) =>
  callSync('fstat', (own) => ({ size: own.opened(descriptor).data.length }));

/** A stub, because the store calls readSync only for data of format 1. */
export const readSync = () => 0;

/** No power cut is injected here, because it would make no difference. */
export const closeSync = (descriptor: number) => disk.closeFile(descriptor);

export const readFileSync = (path: string, encoding?: BufferEncoding) =>
  callSync('read', (own) => {
    const { data } = own.at(path);
    return encoding ? data.toString(encoding) : Buffer.from(data);
  });

export const writeFileSync = (path: string, text: string) =>
  callSync('write', (own) => void own.write(own.create(path), Buffer.from(text), 0));

type Callback<T> = (error: Error | null, result?: T) => void;

function answer<T>(result: Promise<T>, callback: Callback<T>): void {
  result.then(
    (value) => callback(null, value),
    (error: Error) => callback(error),
  );
}

export function ftruncate(descriptor: number, size: number, callback: Callback<void>): void {
  answer(
    call('ftruncate', (own) => own.truncate(own.opened(descriptor), size)),
    callback,
  );
}

export function fdatasync(descriptor: number, callback: Callback<void>): void {
  answer(
    call('fdatasync', (own) => own.sync(own.opened(descriptor))),
    callback,
  );
}

export function writev(
  descriptor: number,
  pieces: readonly Buffer[],
  at: number,
  callback: Callback<number>,
): void {
  const bytes = Buffer.concat(pieces);
  const own = disk;
  const write = async () => {
    await Promise.resolve();
    const file = own.opened(descriptor);
    try {
      own.enter('write');
    } catch (error) {
      // A failed write may still store some of its bytes.
      const part = own.partOf(bytes.length);
      if (part > 0 && at + part <= file.data.length) own.write(file, bytes.subarray(0, part), at);
      if (error instanceof PowerCut) return never();
      throw error;
    }
    const count = own.write(file, bytes, at);
    if (writingThrough.has(descriptor)) own.sync(file);
    return count;
  };
  answer(write(), callback);
}

export const rename = (from: string, to: string) => call('rename', (own) => own.rename(from, to));
export const rm = (path: string, { force = false } = {}) =>
  call('rm', (own) => own.remove(path, force));
export const truncate = (path: string, size: number) =>
  call('truncate', (own) => own.truncate(own.at(path), size));
export const stat = (path: string) => call('stat', (own) => ({ blocks: own.blocks(path) }));
export const statfs = () => call('statfs', (own) => own.space);

/** Opens a new file for writing (`w`), a directory for flushing (`r`), or else an existing file. */
export async function open(path: string, flags: string) {
  const own = disk;
  const file = await call('open', () => {
    if (flags === 'r') return undefined;
    return flags === 'w' ? own.create(path) : own.at(path);
  });
  const sync = () => {
    if (!file && isWindows) throw Object.assign(new Error('EPERM: fsync'), { code: 'EPERM' });
    if (file) own.sync(file);
    if (!file || isWindows) own.syncNames();
  };
  return {
    writeFile: (data: Buffer | string) =>
      call('write', () => {
        const bytes = Buffer.from(data);
        const { length } = file!.data;
        if (own.write(file!, bytes, length) < bytes.length) {
          throw Object.assign(new Error('ENOSPC: write'), { code: 'ENOSPC' });
        }
      }),
    stat: () => call('fstat', () => ({ size: file!.data.length })),
    truncate: (size: number) => call('ftruncate', () => own.truncate(file!, size)),
    sync: () => call('fsync', sync),
    datasync: () => call('fdatasync', () => own.sync(file!)),
    close: () => Promise.resolve(),
  };
}
