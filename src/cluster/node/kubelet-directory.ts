// The directory of the agent as pods know it: `/var/lib/kubelet` is where storage drivers and
// others look for it by custom, wherever it is, and though a machine may have several nodes.
import { join } from 'node:path';

export const KUBELET_DIRECTORY = '/var/lib/kubelet';

/** Where storage drivers put their sockets, and where they say so. */
export const PLUGINS = 'plugins';
export const PLUGIN_REGISTRY = 'plugins_registry';

/** The path on the machine of what a pod calls `path`; `directory` is that of the agent. */
export function pathOnMachine(path: string, directory: string): string {
  const isInside = path === KUBELET_DIRECTORY || path.startsWith(`${KUBELET_DIRECTORY}/`);
  return isInside ? join(directory, path.slice(KUBELET_DIRECTORY.length)) : path;
}

/** Where collectors look for the logs of a node's pods. */
export const LOG_DIRECTORY = '/var/log';

/** What pods know by that name. */
export const nodeLogDirectory = (directory: string) => join(directory, 'log');
