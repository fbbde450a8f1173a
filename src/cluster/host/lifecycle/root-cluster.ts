// A cluster of root as the user sees it who called sudo for it: a data directory in their home that
// has a kubeconfig and the record of the server, and no data.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import {
  dataDirectory,
  dataHome,
  DEFAULT_NAME,
  type DataDirectory,
} from '../directory/data-directory.ts';
import { ordinalCommand } from '../../../core/shell/printed-commands.ts';
import { readServerRecord } from '../directory/server-record.ts';

/** What root calls it. */
export interface RootCluster {
  readonly dataDir: string;
  /** Options that mean it. */
  readonly place: readonly string[];
}

/** `sudo ordinal up`, with what means the cluster. */
export function asRoot({ place }: RootCluster, ...words: readonly string[]): string {
  return `sudo ${ordinalCommand(...words, ...place)}`;
}

/** Throws OrdinalError `ORD_OF_ROOT` for what only root can do. */
export function assertNotOfRoot(directory: DataDirectory, ...words: readonly string[]): void {
  const { ofRoot } = readServerRecord(directory)?.record ?? {};
  if (!ofRoot) return;
  throw new OrdinalError('ORD_OF_ROOT', 'the cluster belongs to root', {
    action: `use ${asRoot(ofRoot, ...words)}`,
  });
}

/** Where the user sees root's cluster of this directory, which they can't read. */
export function seenFrom(dataDir: string): string | undefined {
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
