// What a running server says of itself, in the data directory, to `up`, `down`, `status` and `ls`.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { OrdinalError, systemErrorCode } from '../../../core/base/errors.ts';
import { isRunning, usesDirectory, type KnownProcess } from '../process/known-process.ts';
import type { DataDirectory } from './data-directory.ts';
import { replaceFile } from './replace-file.ts';

/** Of Ingresses and Gateways, and of the registry, as far as they are open. */
export interface MachinePorts {
  readonly httpPort?: number | undefined;
  readonly httpsPort?: number | undefined;
  readonly registryPort?: number | undefined;
}

export interface ServerRecord extends MachinePorts {
  readonly process: KnownProcess;
  readonly server: string;
  readonly kubeconfig: string;
  readonly runtime: 'sandbox' | 'process' | 'none';
  readonly dnsPort: number | undefined;
  readonly nodes: number;
  readonly version: string;
  /** What it was started with, by the names of UpOptions; absent in records of version 0.1.0. */
  readonly options?: Readonly<Record<string, unknown>>;
  /** Present where a user sees a cluster of root: see root-cluster.ts. */
  readonly ofRoot?: { readonly dataDir: string; readonly place: readonly string[] };
  /** Present while it stops. */
  readonly stopping?: StoppingReport;
}

/** What a server that stops is waiting for. */
export interface StoppingReport {
  readonly pods: readonly { readonly name: string; readonly untilMs: number }[];
}

export interface FoundServer {
  readonly record: ServerRecord;
  readonly alive: boolean;
}

export function writeServerRecord(directory: DataDirectory, record: ServerRecord): void {
  const staging = `${directory.serverFile}.new`;
  try {
    writeFileSync(staging, `${JSON.stringify(record, undefined, 2)}\n`, { mode: 0o600 });
    replaceFile(staging, directory.serverFile);
  } catch (error) {
    rmSync(staging, { force: true });
    throw error;
  }
}

export function removeServerRecord(directory: DataDirectory): void {
  rmSync(directory.serverFile, { force: true });
}

/**
 * The record of the last server that ran here, alive or not; undefined when it stopped in good
 * order, and for a file of that name that is not ours.
 */
export function readServerRecord(directory: DataDirectory): FoundServer | undefined {
  let text: string;
  try {
    text = readFileSync(directory.serverFile, 'utf8');
  } catch (error) {
    const code = systemErrorCode(error);
    if (code === 'ENOENT' || code === 'ENOTDIR' || code === 'EISDIR') return undefined;
    if (code === 'EACCES') throw notReadable(directory.root, error);
    throw error;
  }
  const record = parseRecord(text);
  if (!record) return undefined;
  return { record, alive: isRunning(record.process) && !isServerOfOther(directory, record) };
}

function notReadable(root: string, cause: unknown): OrdinalError {
  const message = `the data directory ${root} belongs to another user`;
  return new OrdinalError('ORD_DATA_DIR', message, {
    action:
      'if it belongs to root, run ordinal with sudo; otherwise choose another --name or --data-dir',
    cause,
  });
}

/**
 * True when the process of the record runs, and uses another directory: that one was copied while
 * it ran. A process id alone is no identity.
 */
export function isServerOfOther({ root, store }: DataDirectory, record: ServerRecord): boolean {
  if (!isRunning(record.process)) return false;
  const uses = [root, store].map((path) => usesDirectory(record.process, path));
  return uses.every((isUsed) => isUsed === false);
}

function parseRecord(text: string): ServerRecord | undefined {
  let record: Partial<ServerRecord> | null;
  try {
    record = JSON.parse(text) as Partial<ServerRecord> | null;
  } catch {
    return undefined;
  }
  const { process, server, kubeconfig, version } = record ?? {};
  const isOurs =
    typeof process?.pid === 'number' &&
    typeof process.bootId === 'string' &&
    typeof process.startTicks === 'number' &&
    [server, kubeconfig, version].every((field) => typeof field === 'string');
  return isOurs ? (record as ServerRecord) : undefined;
}
