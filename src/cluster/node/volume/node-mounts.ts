// Folders of the machine that a node has at another path, as kind's nodes have their `extraMounts`.
import { join, resolve } from 'node:path';
import { isInside } from './sub-path.ts';

export interface NodeMount {
  /** On the machine. */
  readonly hostPath: string;
  /** What manifests call it. */
  readonly nodePath: string;
  readonly readOnly: boolean;
}

/** Where the machine has a path of the node; undefined: in none of the mounts. */
export function mountedPath(
  asked: string,
  mounts: readonly NodeMount[] = [],
): Omit<NodeMount, 'nodePath'> | undefined {
  const path = resolve('/', asked);
  const [mount] = mounts
    .filter(({ nodePath }) => isInside(nodePath, path))
    .toSorted((one, other) => other.nodePath.length - one.nodePath.length);
  if (!mount) return undefined;
  const hostPath = join(mount.hostPath, path.slice(mount.nodePath.length));
  return { hostPath, readOnly: mount.readOnly };
}
