// Lists the clusters with a custom data directory, which `ordinal ls` could not find otherwise. The
// file has one path per line and is next to the default data directories.
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { dataHome } from '../directory/data-directory.ts';
import { clusterLocationArguments } from './cluster-location.ts';

/**
 * The path of the list. Its name cannot collide with a cluster's folder, which is `ordinal` or
 * `ordinal-NAME`.
 */
const placesFile = () => join(dataHome(process.env), 'ordinal.clusters');

/** The listed data directories that still exist. */
export function knownDataDirectories(): string[] {
  return [...new Set(readPlaces())].filter((path) => existsSync(path));
}

/** Adds a data directory to the list. Write errors are ignored. */
export function rememberDataDirectory(root: string): void {
  const [flag] = clusterLocationArguments(root);
  if (flag !== '--data-dir' || root.includes('\n')) return;
  const all = readPlaces();
  const known = knownDataDirectories();
  try {
    // Prunes deleted directories, such as those of tests.
    if (known.length < all.length) writePlaces(known);
    if (known.includes(root)) return;
    mkdirSync(dirname(placesFile()), { recursive: true, mode: 0o700 });
    appendFileSync(placesFile(), `${root}\n`, { mode: 0o600 });
  } catch {
    // The only consequence is that `ordinal ls` does not list the cluster.
  }
}

export function forgetDataDirectory(root: string): void {
  const all = readPlaces();
  if (!all.includes(root)) return;
  try {
    writePlaces(all.filter((path) => path !== root));
  } catch {
    // A stale entry is harmless, because `ls` skips missing directories.
  }
}

function readPlaces(): string[] {
  try {
    return readFileSync(placesFile(), 'utf8')
      .split('\n')
      .filter((line) => line !== '');
  } catch {
    return [];
  }
}

function writePlaces(paths: readonly string[]): void {
  if (paths.length === 0) rmSync(placesFile(), { force: true });
  else writeFileSync(placesFile(), paths.map((path) => `${path}\n`).join(''), { mode: 0o600 });
}
