// Pods that do next to nothing, and what the kernel alone takes for the like.
import { spawnSync } from 'node:child_process';

const SHELLS = 60;

export function smallSet(replicas) {
  const labels = { app: 'small' };
  const script = 'trap "exit 0" TERM; sleep infinity & wait';
  const main = { name: 'main', image: 'host', command: ['sh', '-c', script] };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'small', namespace: 'default' },
    spec: {
      replicas,
      serviceName: 'small',
      podManagementPolicy: 'Parallel',
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [main] } },
    },
  };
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
