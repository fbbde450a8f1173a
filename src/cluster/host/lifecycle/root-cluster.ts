// When root runs a cluster through sudo, the calling user gets a directory in their home that
// represents the cluster. That directory has a kubeconfig and the server record, but no data.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import { ordinalCommand } from '../../../core/shell/printed-commands.ts';
import {
  dataDirectory,
  dataHome,
  DEFAULT_NAME,
  type DataDirectory,
} from '../directory/data-directory.ts';
import { readServerRecord } from '../directory/server-record.ts';

/** How root addresses the cluster. */
export interface RootCluster {
  readonly dataDir: string;
  /** The command-line options that select the cluster. */
  readonly place: readonly string[];
}

/** Formats a `sudo ordinal …` command with the options that select the cluster. */
export function sudoCommand({ place }: RootCluster, ...words: readonly string[]): string {
  return `sudo ${ordinalCommand(...words, ...place)}`;
}

/**
 * Throws OrdinalError `ORD_OF_ROOT` if root runs the cluster, for commands that only root can run
 * on it.
 */
export function assertNotRootCluster(directory: DataDirectory, ...words: readonly string[]): void {
  const { ofRoot } = readServerRecord(directory)?.record ?? {};
  if (!ofRoot) return;
  throw new OrdinalError('ORD_OF_ROOT', 'the cluster belongs to root', {
    action: `use \`${sudoCommand(ofRoot, ...words)}\``,
  });
}

/**
 * Given root's data directory, which the user cannot read, finds the directory in the user's home
 * that represents the same cluster.
 */
export function callerDirectoryOf(dataDir: string): string | undefined {
  const home = dataHome(process.env);
  const { root } = dataDirectory(dataDir);
  const folders = existsSync(home) ? readdirSync(home) : [];
  return folders
    .filter((name) => name.startsWith(DEFAULT_NAME))
    .map((name) => join(home, name))
    .find((path) => {
      const directory = dataDirectory(path);
      if (!existsSync(directory.serverFile)) return false;
      return readServerRecord(directory)?.record.ofRoot?.dataDir === root;
    });
}
