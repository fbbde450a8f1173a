// Finds the cluster that the user means, by its name or by its data directory.
import { accessSync, constants } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { systemErrorCode } from '../../../core/base/errors.ts';
import { dataHome, DEFAULT_NAME, defaultDataDirectory } from '../directory/data-directory.ts';
import { callerDirectoryOf } from './root-cluster.ts';

/** As given on the command line. */
export interface ClusterLocationOptions {
  readonly dataDir?: string;
  readonly name?: string;
}

export interface ClusterLocation {
  readonly dataDir: string;
  readonly name: string;
  /** True if the user did not specify a data directory. */
  readonly isDefaultPlace: boolean;
}

export function resolveClusterLocation({
  dataDir,
  name = DEFAULT_NAME,
}: ClusterLocationOptions): ClusterLocation {
  const byDefault = defaultDataDirectory(process.env, name);
  const place = dataDir === undefined ? byDefault : (seenPlace(dataDir) ?? dataDir);
  return { dataDir: place, name, isDefaultPlace: dataDir === undefined };
}

/**
 * If `dataDir` is unreadable because root runs the cluster, returns the directory in the user's
 * home that represents this cluster.
 */
function seenPlace(dataDir: string): string | undefined {
  try {
    accessSync(dataDir, constants.R_OK | constants.X_OK);
    return undefined;
  } catch (error) {
    return systemErrorCode(error) === 'EACCES' ? callerDirectoryOf(dataDir) : undefined;
  }
}

/** The command-line options that select the cluster in this folder. */
export function clusterLocationArguments(root: string): string[] {
  if (root === resolve(defaultDataDirectory(process.env))) return [];
  const prefix = join(dataHome(process.env), `${DEFAULT_NAME}-`);
  const isNamed = dirname(root) === dirname(prefix) && root.startsWith(prefix);
  return isNamed ? ['--name', root.slice(prefix.length)] : ['--data-dir', root];
}
