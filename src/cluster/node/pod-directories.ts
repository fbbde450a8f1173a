// Where the kubelet keeps the files of a pod. Everything is in one directory per pod, or is
// linked from there.
//   pods/<uid>/volumes/<volume>/            volumes made by the kubelet
//   pods/<uid>/logs/<container>/<n>.log     log of attempt n (see logs/node-logs.ts)
//   pods/<uid>/containers/<container>/<n>   termination message of attempt n
import { readlink, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';

export interface PodDirectories {
  readonly podsDirectory: string;
  pod(podUid: string): string;
  logs(podUid: string): string;
  /** Removes the pod's directory with all its content. */
  remove(podUid: string): Promise<void>;
  /** `container.attempt` counts from 0. */
  log(podUid: string, container: ContainerAttempt): string;
  terminationMessage(podUid: string, container: ContainerAttempt): string;
}

export interface ContainerAttempt {
  readonly name: string;
  readonly attempt: number;
}

export function podDirectories(stateDir: string): PodDirectories {
  const podsDirectory = join(stateDir, 'pods');
  const pod = (podUid: string) => join(podsDirectory, podUid);
  const logs = (podUid: string) => join(pod(podUid), 'logs');
  return {
    podsDirectory,
    pod,
    logs,
    async remove(uid) {
      const linked = await readlink(logs(uid)).catch(() => undefined);
      const paths = [...(linked === undefined ? [] : [resolve(pod(uid), linked)]), pod(uid)];
      for (const path of paths) await rm(path, { recursive: true, force: true });
    },
    log: (uid, { name, attempt }) => join(logs(uid), name, `${attempt}.log`),
    terminationMessage: (uid, { name, attempt }) =>
      join(pod(uid), 'containers', name, String(attempt)),
  };
}
