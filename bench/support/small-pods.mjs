// Pods that do next to nothing, and what the kernel alone takes for the like.
import { spawnSync } from 'node:child_process';
import { setOf } from './stateful-set.mjs';

const SHELLS = 60;

export function smallSet(replicas) {
  const script = 'trap "exit 0" TERM; sleep infinity & wait';
  const main = { name: 'main', image: 'host', command: ['sh', '-c', script] };
  return setOf('small', { containers: [main] }, { replicas, podManagementPolicy: 'Parallel' });
}

/** Shells that each begin in new namespaces and end, one after the other: a second. */
export function bareShells() {
  const words = ['--fork', '--pid', '--mount', '--uts', '--ipc', '--net', 'sh', '-c', 'exit'];
  const startMs = performance.now();
  for (let count = 0; count < SHELLS; count++) {
    const { status } = spawnSync('unshare', words);
    if (status !== 0) return undefined; // not everybody may
  }
  return (SHELLS * 1000) / (performance.now() - startMs);
}
