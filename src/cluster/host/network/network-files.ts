// The files that identify a cluster's network process. That process outlives the server, so the
// next server has to find it to reuse or stop it.
import { openSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isAlive, readIdentity, sendSignal } from '../../node/runtime/process-identity.ts';

/**
 * Limits V8's young generation, so that garbage from short connections takes little memory. This
 * has no measurable cost.
 */
export const NETWORK_PROCESS_FLAG = '--max-semi-space-size=1';

const SOCKET = 'network.sock';
const IDENTITY = 'network-process.';
/** The file prefix for a retired process, which only serves its existing connections. */
const RETIRED = 'network-retired.';
/** The longest Unix socket path that is used directly, because the kernel truncates long ones. */
const PATH_BYTES_MAX = 100;

/**
 * The path of the Unix socket on which the network process of `runtimeDir` listens. Call this only
 * once, because it keeps a descriptor open if the path is long.
 */
export function controlSocketPath(runtimeDir: string): string {
  const path = join(runtimeDir, SOCKET);
  if (Buffer.byteLength(path) <= PATH_BYTES_MAX) return path;
  return `/proc/self/fd/${openSync(runtimeDir, 'r')}/${SOCKET}`;
}

/** Records the identity of the calling process as the cluster's network process. */
export function recordNetworkProcess(runtimeDir: string): void {
  const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
  const stat = readFileSync('/proc/self/stat', 'utf8');
  writeFileSync(join(runtimeDir, `${IDENTITY}${process.pid}`), `${boot} ${stat}`);
}

export function markNetworkProcessRetired(runtimeDir: string): void {
  const pathOf = (kind: string) => join(runtimeDir, `${kind}${process.pid}`);
  renameSync(pathOf(IDENTITY), pathOf(RETIRED));
}

export function forgetNetworkProcess(runtimeDir: string): void {
  for (const kind of [IDENTITY, RETIRED]) {
    rmSync(join(runtimeDir, `${kind}${process.pid}`), { force: true });
  }
}

/** Kills an unreachable network process, which would keep its successor from serving. */
export function killUnreachableNetworkProcess(runtimeDir: string): void {
  endRecorded(runtimeDir, [IDENTITY]);
}

/** Kills the current and retired network processes, and removes their files. Idempotent. */
export function endNetworkProcesses(runtimeDir: string): void {
  endRecorded(runtimeDir, [IDENTITY, RETIRED]);
  for (const name of [SOCKET, 'network.log']) rmSync(join(runtimeDir, name), { force: true });
}

function endRecorded(runtimeDir: string, kinds: readonly string[]): void {
  for (const name of filesOf(runtimeDir)) {
    if (!kinds.some((kind) => name.startsWith(kind))) continue;
    const path = join(runtimeDir, name);
    const process = readIdentity(path);
    if (process && isAlive(process)) sendSignal(process.pid, 'SIGKILL');
    rmSync(path, { force: true });
  }
}

function filesOf(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return []; // there was no cluster
  }
}
