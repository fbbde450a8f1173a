// Finds out whether an idle server uses the files on its PVC. CouchDB, for example, opens a
// database without writing to it (`init` in couch_bt_engine.erl of apache/couchdb).
import { containerStatusOf } from '../../core/api/core/pod/container-status.ts';
import type { Pod } from '../../core/api/generated/types.ts';
import { shellWord } from '../../core/base/pure/shell-words.ts';
import { parseTime } from '../../core/base/pure/time.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import type { OperationContext } from '../../core/volume-copy/operation-context.ts';
import { locateContainerPath, SECRET_PATH } from '../catalog/plan/data/data-directories.ts';
import type { DataOutside } from '../catalog/plan/data/data-outside.ts';
import { mustHaveFiles } from '../catalog/plan/data/persistence.ts';
import { askContainer } from './ask-container.ts';

interface IdleServer {
  readonly pod: Pod;
  readonly outside: DataOutside;
  /** The shell patterns for the names of its files. */
  readonly names: readonly string[];
}

/**
 * For a server whose PVC has only files from before its start. It uses them if its directory is a
 * link to the PVC, or if it must have files and has none elsewhere. False if that cannot be seen,
 * as in an image without a shell.
 */
export async function usesFilesOnPvc(
  cluster: OpenCluster,
  idle: IdleServer,
  work: OperationContext,
): Promise<boolean> {
  const { pod, outside, names } = idle;
  const { server, directory } = outside;
  const ask = (script: string) =>
    askContainer(cluster, { pod, container: server.container, script }, work);
  if (directory.path === SECRET_PATH) return false;
  const named = `-type f \\( ${names.map((name) => `-name ${shellWord(name)}`).join(' -o ')} \\)`;
  const seen = await ask(
    `cd -P ${shellWord(directory.path)} && pwd -P && find . ${named} -print -quit`,
  );
  if (!seen) return false;
  const [real, file] = seen;
  if (real && locateContainerPath(real, server).storage === 'pvc') return true;
  const isReady = containerStatusOf(pod, server.container)?.ready;
  if (file || !isReady || directory.content !== 'files' || !mustHaveFiles(server)) return false;
  const roots = rootsOffPvc(idle).map(shellWord).join(' ');
  const times = await ask(`find ${roots} -xdev ${named} -exec stat -c %Y {} + 2>/dev/null`);
  // The image may have files with such names, which are older than the pod.
  const createdMs = parseTime(pod.metadata.creationTimestamp) ?? 0;
  return times?.every((seconds) => 1000 * Number(seconds) < createdMs) ?? false;
}

/** The file systems of the container that are no PVCs. */
function rootsOffPvc({ outside: { server, directory } }: IdleServer): string[] {
  const mounts = (server.container.volumeMounts ?? []).map(({ mountPath }) => mountPath);
  const declared = directory.storage === 'image' ? [directory.source!] : [];
  const others = mounts.filter((path) => locateContainerPath(path, server).storage !== 'pvc');
  return ['/', '/tmp', '/dev/shm', ...declared, ...others];
}
