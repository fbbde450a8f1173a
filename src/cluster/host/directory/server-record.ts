// The record that a running server keeps in the data directory for `up`, `down`, `status` and `ls`.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { OrdinalError, systemErrorCode } from '../../../core/base/errors.ts';
import { isRunning, usesDirectory, type KnownProcess } from '../process/known-process.ts';
import type { DataDirectory } from './data-directory.ts';
import { replaceFile } from './replace-file.ts';

/** The open host ports of Ingresses, Gateways and the registry. */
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
  /** The server's options, keyed as in UpOptions; absent in records of an early build. */
  readonly options?: Readonly<Record<string, unknown>>;
  /** Set in a user's record of a cluster that root runs: see root-cluster.ts. */
  readonly ofRoot?: { readonly dataDir: string; readonly place: readonly string[] };
  /** Set while the server shuts down. */
  readonly stopping?: StoppingReport;
}

/** The pods that a stopping server is waiting for. */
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
 * The record of the last server that ran here, alive or not. Undefined if that server stopped
 * cleanly, or if Ordinal did not write the file.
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
  return { record, alive: isRunning(record.process) && !servesOtherDirectory(directory, record) };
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
 * Whether the recorded server is running but uses another data directory, from which this directory
 * was copied. The PID alone cannot show that.
 */
export function servesOtherDirectory(
  { root, store }: DataDirectory,
  record: ServerRecord,
): boolean {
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
