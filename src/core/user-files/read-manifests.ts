// Manifests as `kubectl apply -f` takes them: files, folders and standard input, with several
// documents each, and lists.
import { readdirSync, statSync } from 'node:fs';
import { basename, extname, join } from 'node:path';
import type { KubernetesObject } from '../api/meta/object.ts';
import { isGivenText } from '../base/given-text.ts';
import { objectsOf } from '../client/manifest-objects.ts';
import { readUserFile } from './user-file.ts';

const EXTENSIONS = ['.json', '.yaml', '.yml'];
/** The size limit of a manifest file. The largest charts render a few MiB, most of it CRDs. */
const FILE_MIB_MAX = 64;

/**
 * Throws OrdinalError `ORD_MANIFEST`. `-` is standard input; inline YAML or JSON is parsed
 * directly.
 */
export function readManifests(
  paths: readonly string[],
  recursive: boolean,
  isSkipped: (nameInFolder: string) => boolean = () => false,
): KubernetesObject[] {
  return paths.flatMap((path) => {
    if (isGivenText(path)) return objectsOf(path, 'the given text');
    const files = path === '-' ? [path] : filesOf(path, recursive);
    return files
      .filter((file) => file === path || !isSkipped(basename(file)))
      .flatMap((file) => objectsOf(read(file), file));
  });
}

function filesOf(path: string, recursive: boolean): string[] {
  if (!isFolder(path)) return [path];
  return readdirSync(path, { withFileTypes: true })
    .toSorted((left, right) => (left.name < right.name ? -1 : 1))
    .flatMap((entry) => {
      const inner = join(path, entry.name);
      if (isFolder(inner)) return recursive ? filesOf(inner, recursive) : [];
      return EXTENSIONS.includes(extname(entry.name)) ? [inner] : [];
    });
}

function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
}

function read(path: string): string {
  return readUserFile({ path, name: path, mibMax: FILE_MIB_MAX, code: 'ORD_MANIFEST' });
}
