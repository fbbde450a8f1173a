// Resolves the path of a `hostPath` volume. Most paths refer directly to the host. But each node
// has its own kubelet directories, and its own replacement for directories that log agents need to
// write to but that are not writable for the server's user.
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { HostPathVolumeSource } from '../../../core/api/generated/types.ts';
import { systemErrorCode } from '../../../core/base/errors.ts';
import { LOG_DIRECTORY, nodeLogDirectory, pathOnMachine } from '../kubelet-directory.ts';
import { prepareHostPath } from './host-path.ts';
import { isInside } from './sub-path.ts';

const OWN_LOGS = ['pods', 'containers'];
/**
 * Where log agents keep their read positions, or look for the files of other container runtimes.
 */
const PLACES_OF_AGENTS = ['/var/lib', LOG_DIRECTORY];

export interface ResolvedHostPath {
  readonly hostPath: string;
  /** Host paths to mount inside it, by entry name. */
  readonly entries?: ReadonlyMap<string, string>;
}

/**
 * `directory` is the kubelet's, or undefined if the runtime cannot mount. Throws like
 * `prepareHostPath`.
 */
export async function resolveHostPath(
  { path: asked, type }: HostPathVolumeSource,
  directory: string | undefined,
): Promise<ResolvedHostPath> {
  const at = async (hostPath: string) => {
    await prepareHostPath(hostPath, type);
    return { hostPath };
  };
  if (directory === undefined) return await at(asked);
  const path = resolve('/', asked);
  const logs = nodeLogDirectory(directory);
  if (path === LOG_DIRECTORY) return { ...(await at(logs)), entries: await machineLogs(logs) };
  if (OWN_LOGS.some((name) => isInside(join(LOG_DIRECTORY, name), path))) {
    return await at(join(logs, path.slice(LOG_DIRECTORY.length)));
  }
  try {
    return await at(pathOnMachine(asked, directory));
  } catch (error) {
    const isClosed = ['EACCES', 'EROFS'].includes(systemErrorCode(error) ?? '');
    if (!isClosed || !PLACES_OF_AGENTS.some((place) => isInside(place, path))) throw error;
    return await at(join(directory, 'host', path));
  }
}

/** Lists the host's log entries and creates a mount point for each in the node's log directory. */
async function machineLogs(own: string): Promise<ReadonlyMap<string, string>> {
  const found = await readdir(LOG_DIRECTORY, { withFileTypes: true }).catch(() => []);
  const entries = new Map<string, string>();
  for (const entry of found.filter(({ name }) => !OWN_LOGS.includes(name))) {
    if (entry.isDirectory()) await mkdir(join(own, entry.name), { recursive: true });
    else if (entry.isFile()) await writeFile(join(own, entry.name), '', { flag: 'a' });
    else continue;
    entries.set(entry.name, join(LOG_DIRECTORY, entry.name));
  }
  return entries;
}
