// Stops a cluster: its pods gracefully, and then the server. It also works after a server was
// killed.
import { readdirSync, rmdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { sleep, monotonicMs, systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { quotedOrdinal, shell } from '../../../core/shell/printed-commands.ts';
import { printMessage } from '../../../core/shell/terminal-message.ts';
import { discarded } from '../../../core/volume-guard/plan/reason.ts';
import { commandRunner } from '../../node/runtime/command-runner.ts';
import { removeClusterNamespace } from '../../node/runtime/sandbox/cluster-namespace.ts';
import { detachDevices } from '../../node/volume/loop-devices.ts';
import { writeRegistries } from '../config/write-registries.ts';
import { isInContainer } from '../container/container-record.ts';
import {
  dataDirectory,
  isDataDirectoryEntry,
  type DataDirectory,
} from '../directory/data-directory.ts';
import {
  foreignDirectoryError,
  isOrdinalDirectory,
  existingReservedNames,
} from '../directory/directory-mark.ts';
import { releaseDirectory } from '../directory/directory-owner.ts';
import {
  readServerRecord,
  removeServerRecord,
  type ServerRecord,
} from '../directory/server-record.ts';
import { endNetworkProcesses } from '../network/network-files.ts';
import { IS_LINUX, isRunning, signalProcess } from '../process/known-process.ts';
import { removeLoginService } from './at-login.ts';
import { uninstallContexts } from './cluster-context.ts';
import { clusterLocationArguments } from './cluster-location.ts';
import { stopLeftoverPods } from './drain.ts';
import { forgetDataDirectory } from './known-clusters.ts';
import { describeWaiting } from './stop-report.ts';
import { unshareFromSudoCaller } from './sudo-handover.ts';
import { takeDirectory } from './take-directory.ts';

export interface DownOptions {
  readonly dataDir: string;
  readonly wipe: boolean;
  /** Kills the pods instead of waiting for their grace periods. */
  readonly now: boolean;
  /**
   * Whether `up` follows immediately, in which case the cluster keeps its contexts and its login
   * service.
   */
  readonly isRestart?: boolean;
}

/** The shutdown timeout for the server and for pods whose deadlines it does not report. */
const STOP_MS_MAX = 120_000;
const POLL_MS = 20;

export interface DownResult {
  readonly wasRunning: boolean;
  readonly isWiped: boolean;
}

export async function down({ dataDir, wipe, now, isRestart }: DownOptions): Promise<DownResult> {
  const directory = dataDirectory(dataDir);
  if (!isOrdinalDirectory(directory)) return leaveAlone(directory, wipe);
  let wasThere = false;
  if (readServerRecord(directory)?.record.ofRoot) {
    const { stopRootCluster } = await import('./stop-root-cluster.ts');
    wasThere = await stopRootCluster(directory, { now, wipe });
    return { wasRunning: wasThere, isWiped: false };
  }
  if (isInContainer(directory)) {
    const { downInContainer } = await import('../container/down.ts');
    wasThere = await downInContainer({ directory, now, wipe });
  }
  let found = await findServer(directory);
  while ('running' in found) {
    wasThere = true;
    await stopServer(found.running, { directory, now });
    found = await findServer(directory);
  }
  const record = readServerRecord(directory)?.record;
  if (record) await stopLeftoverPods(directory, { record, now });
  removeServerRecord(directory);
  endNetworkProcesses(directory.runtime);
  removeClusterNamespace(directory.runtime);
  // Mounts disappear with the namespace, but the devices of raw block volumes must be detached.
  if (IS_LINUX && process.geteuid?.() === 0)
    await detachDevices(commandRunner(), directory.volumes);
  if (!isRestart) await uninstallContexts(directory);
  unshareFromSudoCaller(directory);
  if (!isRestart && removeLoginService(directory) && !wipe) {
    printMessage('ordinal: the cluster will not start at login until you run `ordinal up` again');
  }
  if (wipe) {
    await announceVolumes(directory);
    const wiped = discarded(directory, { is: 'asked', by: '--wipe' });
    await wipePodFiles(wiped);
    writeRegistries(wiped, '');
    removeData(wiped);
  }
  releaseDirectory(found.held);
  if (wipe) {
    removeIfEmpty(directory.root);
    forgetDataDirectory(directory.root);
  }
  return { wasRunning: wasThere || record !== undefined, isWiped: wipe };
}

/** Prints to stderr, because scripts depend on stdout. */
async function announceVolumes(directory: DataDirectory): Promise<void> {
  const { describeVolumes } = await import('./stored-volumes.ts');
  const volumes = await describeVolumes(directory);
  if (volumes !== undefined) printMessage(`ordinal: deleting ${volumes}`);
}

/**
 * Handles a folder that is not a data directory. With `wipe`, throws OrdinalError
 * `ORD_DATA_DIR_FOREIGN` if it has files named like Ordinal's.
 */
function leaveAlone(directory: DataDirectory, wipe: boolean): DownResult {
  const names = wipe ? existingReservedNames(directory) : [];
  if (names.length > 0)
    throw foreignDirectoryError(directory, names, 'nothing was deleted; check --data-dir');
  return { wasRunning: false, isWiped: false };
}

/**
 * Finds the running server, or else acquires the directory. A server that is already stopping
 * counts as running, so that `down` can report the pods that it waits for.
 */
async function findServer(directory: DataDirectory) {
  const found = readServerRecord(directory);
  return found?.alive ? { running: found.record } : await takeDirectory(directory);
}

async function stopServer(
  { process: server, stopping, options }: ServerRecord,
  { directory, now }: { directory: DataDirectory; now: boolean },
): Promise<void> {
  // A server of an early build, whose record has no options, cannot stop quickly. It is killed, and
  // its pods are stopped afterwards.
  if (now) signalProcess(server, options ? 'SIGUSR2' : 'SIGKILL');
  // A server that is already stopping is not signalled again, because it would then exit without
  // waiting for its pods.
  else if (!stopping) signalProcess(server, 'SIGTERM');
  const place = clusterLocationArguments(directory.root);
  process.once('SIGINT', () => {
    printMessage(
      `ordinal: the cluster continues to stop in the background`,
      `see ${quotedOrdinal('status', ...place)}`,
    );
    process.exit(130);
  });
  let deadlineMs = monotonicMs(systemClock) + STOP_MS_MAX;
  let isSaid = now;
  while (isRunning(server)) {
    const pods = readServerRecord(directory)?.record.stopping?.pods ?? [];
    if (pods.length > 0) {
      const leftMs = Math.max(...pods.map(({ untilMs }) => untilMs)) - systemClock.now();
      deadlineMs = Math.max(deadlineMs, monotonicMs(systemClock) + leftMs + STOP_MS_MAX);
      const hurry = quotedOrdinal('down', '--now', ...place);
      if (!isSaid)
        printMessage(`ordinal: ${describeWaiting(pods)}`, `to kill them now, run: ${hurry}`);
      isSaid = true;
    }
    if (monotonicMs(systemClock) > deadlineMs) {
      throw new OrdinalError('ORD_STOP', `the server process ${server.pid} did not exit`, {
        action: `check its log, or kill it with ${shell.kill(server.pid)} and run \`ordinal down\` again`,
      });
    }
    await sleep(systemClock, POLL_MS);
  }
}

/**
 * Deletes pod and image files as root of a user namespace, because their modes or subordinate owner
 * IDs may lock the user out.
 */
async function wipePodFiles({ images, nodes, runtime, volumes }: DataDirectory): Promise<void> {
  if (!IS_LINUX || process.geteuid?.() === 0) return;
  const remove = ['rm', '-rf', '--', images, nodes, runtime, volumes];
  // Try a user namespace with all subordinate IDs, and then one with only the user's own ID. If
  // neither is allowed, the pods cannot have had an ID mapping either.
  for (const ids of [['--map-auto'], []]) {
    const runner = commandRunner(['unshare', '--user', '--map-root-user', ...ids]);
    if ((await runner.run(remove)).exitCode === 0) return;
  }
}

/** Removes Ordinal's files from the data directory, the owner file last. */
function removeData(directory: DataDirectory): void {
  const { root, ownerFile } = directory;
  const names = readdirSync(root).filter((name) => isDataDirectoryEntry(directory, name));
  for (const path of names.map((name) => join(root, name))) {
    // Retries, because Windows keeps a process's files locked for a moment after it exits.
    if (path !== ownerFile) rmSync(path, { recursive: true, force: true, maxRetries: 5 });
  }
  rmSync(ownerFile, { force: true });
}

/** Removes the directory, unless it is a mount point or still contains files. */
function removeIfEmpty(path: string): void {
  try {
    rmdirSync(path);
  } catch {
    // A directory that cannot be removed is harmless.
  }
}
