// Clusters that have a data directory of their own, for `ordinal ls`: nothing in the home would
// tell of them. A list of paths, one a line, beside the other clusters.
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
import { placeArguments } from './cluster-location.ts';

/** No name of a cluster's folder: those are `ordinal` and `ordinal-NAME`. */
const placesFile = () => join(dataHome(process.env), 'ordinal.clusters');

/** Of those that are still there. */
export function knownPlaces(): string[] {
  return [...new Set(readPlaces())].filter((path) => existsSync(path));
}

/** A cluster runs here. What can't be written is no reason to fail. */
export function notePlace(root: string): void {
  const [flag] = placeArguments(root);
  if (flag !== '--data-dir' || root.includes('\n')) return;
  const [all, known] = [readPlaces(), knownPlaces()];
  try {
    // Those of tests and trials come and go.
    if (known.length < all.length) writePlaces(known);
    if (known.includes(root)) return;
    mkdirSync(dirname(placesFile()), { recursive: true, mode: 0o700 });
    appendFileSync(placesFile(), `${root}\n`, { mode: 0o600 });
  } catch {
    // `ls` does not know of it, then.
  }
}

export function forgetPlace(root: string): void {
  const all = readPlaces();
  if (!all.includes(root)) return;
  try {
    writePlaces(all.filter((path) => path !== root));
  } catch {
    // It is not shown either: nothing is there any more.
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
