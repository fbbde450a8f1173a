// Finds the clusters of this user, in the default location and in folders of their own.
import { join } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import { readDirectoryOrEmpty } from '../../../core/base/read-or-empty.ts';
import { readContainerRecord, type ContainerRecord } from '../container/container-record.ts';
import { inspectContainer } from '../container/container-state.ts';
import { dataDirectory, dataHome, DEFAULT_NAME } from '../directory/data-directory.ts';
import { isOrdinalDirectory } from '../directory/directory-mark.ts';
import { readServerRecord, type FoundServer } from '../directory/server-record.ts';
import { knownDataDirectories } from './known-clusters.ts';
import { lastContextName } from './last-options.ts';

export interface ListedCluster {
  readonly name: string;
  readonly state: 'running' | 'stopping' | 'stopped' | 'killed';
  readonly server: string | undefined;
  readonly nodes: number | undefined;
  readonly dataDir: string;
}

/**
 * Lists the clusters in the default location by name, with the default cluster first, and then the
 * clusters with a custom data directory.
 */
export async function listClusters(): Promise<ListedCluster[]> {
  const home = dataHome(process.env);
  const prefix = `${DEFAULT_NAME}-`;
  const folders = readDirectoryOrEmpty(home)
    .filter((name) => name === DEFAULT_NAME || name.startsWith(prefix))
    .toSorted();
  const named = folders.map((folder) => {
    const name = folder === DEFAULT_NAME ? folder : folder.slice(prefix.length);
    return [join(home, folder), name] as const;
  });
  const own = knownDataDirectories()
    .toSorted()
    .map((path) => [path, undefined] as const);
  const found = await Promise.all([...named, ...own].map(([path, name]) => clusterIn(path, name)));
  return found.filter((cluster) => cluster !== undefined);
}

async function clusterIn(
  path: string,
  name: string | undefined,
): Promise<ListedCluster | undefined> {
  const directory = dataDirectory(path);
  try {
    if (!isOrdinalDirectory(directory)) return undefined;
    const found = readServerRecord(directory);
    const { server, nodes } = found?.alive ? found.record : {};
    const dataDir = found?.record.ofRoot?.dataDir ?? directory.root;
    const known = name ?? lastContextName(directory) ?? DEFAULT_NAME;
    const contained = readContainerRecord(directory);
    if (contained) return { name: known, ...(await inContainer(contained)), dataDir };
    return { name: known, state: stateOf(found), server, nodes, dataDir };
  } catch (error) {
    if (error instanceof OrdinalError) return undefined; // another user now owns the folder
    throw error;
  }
}

async function inContainer(
  record: ContainerRecord,
): Promise<Omit<ListedCluster, 'name' | 'dataDir'>> {
  const none = { server: undefined, nodes: undefined };
  if (record.isStopped) return { state: 'stopped', ...none };
  const found = await inspectContainer(record).catch(() => undefined);
  if (!found?.isRunning) return { state: 'killed', ...none };
  const nodes = Number(record.options['nodes']);
  return { state: 'running', server: `https://127.0.0.1:${record.port}`, nodes };
}

function stateOf(found: FoundServer | undefined): ListedCluster['state'] {
  if (!found) return 'stopped';
  if (!found.alive) return 'killed';
  return found.record.stopping ? 'stopping' : 'running';
}
