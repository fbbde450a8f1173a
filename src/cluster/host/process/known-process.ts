// Identifies the processes that own a data directory, and checks whether they run and which
// directories they use. Linux has /proc for this; elsewhere each process answers queries
// (witness.ts).
import { hostname } from 'node:os';
import { systemErrorCode } from '../../../core/base/errors.ts';
import {
  isAlive,
  ownIdentity,
  sendSignal,
  type ProcessIdentity,
} from '../../node/runtime/process-identity.ts';
import type { ProcessIdentities } from '../../storage/directory-lock.ts';
import { fileId, hasOpenFiles } from '../../storage/open-files.ts';
import {
  queryLiveness,
  ownLivenessAddress,
  recordDirectoryUse,
  type StopSignal,
  type LivenessReply,
  type LivenessAddress,
} from './witness.ts';

export const IS_LINUX = process.platform === 'linux';

export interface KnownProcess extends ProcessIdentity {
  /** Set on systems without /proc; `bootId` then names the machine, and `startTicks` is 0. */
  readonly witness?: LivenessAddress;
}

export function thisProcess(): KnownProcess {
  if (IS_LINUX) return ownIdentity();
  return { bootId: machineName(), pid: process.pid, startTicks: 0, witness: ownLivenessAddress() };
}

/** The `bootId` of processes on this machine. */
export function machineName(): string {
  return IS_LINUX ? ownIdentity().bootId : `${process.platform} ${hostname()}`;
}

/** True while exactly this process runs. */
export function isRunning(known: KnownProcess | undefined): boolean {
  return known?.witness ? ask(known.pid, known.witness).state !== 'gone' : isAlive(known);
}

/** Lets `usesDirectory` in other processes find this one. */
export function announceDirectoryUse(directory: string): void {
  const id = IS_LINUX ? undefined : fileId(directory);
  if (id !== undefined) recordDirectoryUse(id);
}

/**
 * Whether the process uses this very directory rather than a copy. Undefined if that cannot be
 * determined.
 */
export function usesDirectory(known: KnownProcess, directory: string): boolean | undefined {
  if (!known.witness) return hasOpenFiles(known.pid, directory);
  const said = ask(known.pid, known.witness);
  return said.state === 'there' ? said.places.includes(fileId(directory) ?? '') : undefined;
}

/** Sends a signal to a process. The caller must just have checked that the process is running. */
export function signalProcess(known: KnownProcess, signal: StopSignal | 'SIGKILL'): void {
  if (known.witness && signal !== 'SIGKILL') queryLiveness(known.witness, signal);
  else sendSignal(known.pid, signal);
}

/** Process identities for the store's lock. On Linux, the lock reads /proc itself. */
export const lockIdentities: ProcessIdentities | undefined = IS_LINUX
  ? undefined
  : {
      own: () => `${ownLivenessAddress().port}/${ownLivenessAddress().token}`,
      isAlive(pid, identity) {
        const [port, token = ''] = identity.split('/');
        return ask(pid, { port: Number(port), token }).state !== 'gone';
      },
    };

function ask(pid: number, witness: LivenessAddress): LivenessReply {
  // Checks the PID first, because Windows takes seconds to refuse a connection.
  try {
    process.kill(pid, 0);
  } catch (error) {
    if (systemErrorCode(error) !== 'EPERM') return { state: 'gone' };
  }
  return queryLiveness(witness);
}
