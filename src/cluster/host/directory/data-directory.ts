// The layout of the data directory. The only writes outside it are the context that `up` adds to
// the user's kubeconfig, the cache of cache-directory.ts, and the library of provide-resolver.ts.
import { existsSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { homedir, userInfo } from 'node:os';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { OrdinalError, errorMessage, systemErrorCode } from '../../../core/base/errors.ts';
import { isOwnedBySudoCaller, rootHomeDirectory } from './sudo-caller.ts';

export interface DataDirectory {
  readonly root: string;
  readonly store: string;
  readonly pki: string;
  readonly nodes: string;
  readonly runtime: string;
  readonly volumes: string;
  /** Images of containers. */
  readonly images: string;
  readonly kubeconfig: string;
  readonly serverFile: string;
  readonly logFile: string;
  /** An early build cached the sandbox's capabilities here. */
  readonly abilitiesFile: string;
  /** The options of the last `up`: see last-options.ts. */
  readonly lastFile: string;
  /** Marks the directory as ours, and names its owner: see directory-owner.ts. */
  readonly ownerFile: string;
  /** The kubeconfigs of the user that have our context: see kubeconfig/user-kubeconfig.ts. */
  readonly contextsFile: string;
  /** The record of a cluster that runs in a container: see container/container-record.ts. */
  readonly containerFile: string;
  /** The port forwarder and its ports: see container/port-carrier.ts. */
  readonly portsFile: string;
  /** See working-directories.ts. */
  readonly workingDirectoriesFile: string;
}

/** The name of the cluster, its context and its directory when none is given. */
export const DEFAULT_NAME = 'ordinal';

/**
 * The default of `--data-dir`: XDG data directory, `ordinal/`; `ordinal-NAME/` for a named cluster.
 */
export function defaultDataDirectory(
  environment: NodeJS.ProcessEnv,
  name: string = DEFAULT_NAME,
): string {
  const folder = name === DEFAULT_NAME ? DEFAULT_NAME : `${DEFAULT_NAME}-${name}`;
  return join(dataHome(environment), folder);
}

/** The folder of all clusters that have no `--data-dir`. */
export function dataHome(environment: NodeJS.ProcessEnv): string {
  const xdg = environment['XDG_DATA_HOME'] ?? '';
  // The XDG specification requires relative paths to be ignored.
  const usual = isAbsolute(xdg)
    ? xdg
    : (windowsAppDataFolder(environment) ?? join(homeFolder(), '.local', 'share'));
  if (!isOwnedBySudoCaller(usual) || hasClustersOfRoot(usual)) return usual;
  return join(rootHomeDirectory(), '.local', 'share');
}

/** The local application data folder on Windows; undefined on other systems. */
export function windowsAppDataFolder(environment: NodeJS.ProcessEnv): string | undefined {
  const folder = environment['LOCALAPPDATA'] ?? '';
  return process.platform === 'win32' && isAbsolute(folder) ? folder : undefined;
}

/**
 * Whether `path` contains a data directory that root owns. Earlier releases put root's clusters
 * into the sudo user's home, and those clusters are not moved.
 */
function hasClustersOfRoot(path: string): boolean {
  const folders = existsSync(path) ? readdirSync(path) : [];
  return folders.some((name) => {
    return /^ordinal(-|$)/.test(name) && statSync(join(path, name)).uid === 0;
  });
}

/**
 * The user's home directory. Falls back to the user database if HOME is empty or relative, which
 * would mean the current folder.
 */
export function homeFolder(): string {
  const home = homedir();
  return isAbsolute(home) ? home : userInfo().homedir;
}

export function dataDirectory(path: string): DataDirectory {
  const root = resolve(path);
  return {
    root,
    store: join(root, 'store'),
    pki: join(root, 'pki'),
    nodes: join(root, 'nodes'),
    runtime: join(root, 'runtime'),
    volumes: join(root, 'volumes'),
    images: join(root, 'images'),
    kubeconfig: join(root, 'kubeconfig'),
    serverFile: join(root, 'server.json'),
    logFile: join(root, 'server.log'),
    abilitiesFile: join(root, 'abilities.json'),
    lastFile: join(root, 'last-up.json'),
    ownerFile: join(root, 'owner.json'),
    contextsFile: join(root, 'contexts.json'),
    containerFile: join(root, 'container.json'),
    portsFile: join(root, 'container-ports.json'),
    workingDirectoriesFile: join(root, 'own-working-directories'),
  };
}

/** Where a checkpoint is put together or unpacked. */
export const CHECKPOINT_STAGING = 'checkpoint.new';

/** Matches rotated logs and the temporary files that a killed process can leave behind. */
const REMAINS =
  /^((server|container|container-ports)\.json\.new|server\.log\.1|checkpoint\.new|kubeconfig\.\d+\.new|owner\.(lock|json\.[0-9a-f-]{36})|last-up\.json\.tmp|probe-\w{6})$/;

/**
 * Whether Ordinal creates this name in the root of a data directory. Other names belong to the
 * user.
 */
export function isDataDirectoryEntry({ root, ...parts }: DataDirectory, name: string): boolean {
  return Object.values(parts).includes(join(root, name)) || REMAINS.test(name);
}

/** Makes the directory for its owner only. Throws OrdinalError `ORD_DATA_DIR`. */
export function createDataDirectory(directory: DataDirectory): void {
  try {
    makeFolder(directory.root);
    if (!statSync(directory.root).isDirectory()) throw new Error('it is a file');
  } catch (cause) {
    throw new OrdinalError(
      'ORD_DATA_DIR',
      `cannot create the data directory ${directory.root}: ${errorMessage(cause)}`,
      { action: 'choose another directory with --data-dir', cause },
    );
  }
}

/**
 * Creates a folder and its parents. Node's own recursive mkdir is avoided, because it hangs on a
 * path in /proc that cannot be created.
 */
function makeFolder(path: string): void {
  if (existsSync(path)) return;
  const parent = dirname(path);
  if (parent !== path) makeFolder(parent);
  try {
    mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    if (systemErrorCode(error) !== 'EEXIST') throw error; // another `up` was faster
  }
}
