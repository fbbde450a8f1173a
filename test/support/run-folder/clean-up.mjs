// `clean-up.mjs RUN_FOLDER [OTHER_FOLDER...]`: when its input closes, removes what a test run has
// left. Processes, mounts and loop devices are found in /proc and /sys. On systems other than
// Linux, it therefore only stops the clusters and deletes the folders.
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import {
  dataDirectoriesIn,
  foldersBeside,
  loopDevicesOf,
  markedProcesses,
  mountPointsIn,
  processesOf,
} from './remains.mjs';

const ORDINAL = fileURLToPath(new URL('../../../bin/ordinal.js', import.meta.url));
/** A killed process and a lazy unmount take a moment, and longer on a busy machine. */
const REMOVAL_MS_MAX = 20_000;
const COMMAND_MS_MAX = 60_000;
const POLL_MS = 20;

const [folder, ...otherFolders] = process.argv.slice(2);
// The terminal may be gone, which must not end the cleanup.
process.stderr.on('error', () => {});
await once(process.stdin.resume(), 'end');

if (existsSync(folder)) {
  const name = basename(folder);
  const folders = [folder, ...foldersBeside(name)];
  // The workers go first, so that nothing starts another cluster.
  await removeAll('processes', () => markedProcesses(name), kill);
  const isUnmounted = await removeAll('mounts', () => mountPointsIn(name), unmount);
  // Through a mount, the search and the deletion could reach files that are not the run's.
  if (isUnmounted) for (const directory of dataDirectoriesIn(folder)) wipe(directory);
  // Some tests run pods without a cluster, and a cluster may have been only half started.
  await removeAll('processes', () => processesOf(name), kill);
  await removeAll('loop devices', () => loopDevicesOf(name), detach);
  if (isUnmounted) for (const path of [...otherFolders, ...folders]) removeFolder(path);
}

/** Repeats until `find` finds nothing. If the time runs out, reports the rest and returns false. */
async function removeAll(what, find, remove) {
  const deadlineMs = performance.now() + REMOVAL_MS_MAX;
  for (let found = find(); found.length > 0; found = find()) {
    if (performance.now() > deadlineMs) {
      process.stderr.write(`The tests in ${folder} have left ${what}: ${JSON.stringify(found)}\n`);
      return false;
    }
    for (const one of found) remove(one);
    await sleep(POLL_MS);
  }
  return true;
}

function run([command, ...args], env = process.env) {
  spawnSync(command, args, { env, stdio: 'ignore', timeout: COMMAND_MS_MAX, windowsHide: true });
}

function kill(pid) {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // It has exited meanwhile, or else it is found again and reported.
  }
}

function unmount(path) {
  run(['umount', '--lazy', path]);
}

function wipe(directory) {
  const env = { ...process.env, XDG_DATA_HOME: join(folder, 'data') };
  run([process.execPath, ORDINAL, 'down', '--now', '--wipe', '--data-dir', directory], env);
}

function detach({ device, detachesItself }) {
  // By now, another run may have been given a device that detaches itself.
  if (!detachesItself) run(['losetup', '--detach', device]);
}

function removeFolder(path) {
  const remove = () => rmSync(path, { recursive: true, force: true, maxRetries: 3 });
  try {
    remove();
  } catch {
    // The modes or the subordinate owners of a pod's files can lock a non-root user out.
    run(['chmod', '-R', 'u+rwx', path]);
    run(['unshare', '--user', '--map-root-user', '--map-auto', 'rm', '-rf', path]);
    if (existsSync(path)) remove();
  }
}
