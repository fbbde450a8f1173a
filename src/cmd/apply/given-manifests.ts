// Reads the manifests that `apply` and `delete` get with `-f`.
import { statSync } from 'node:fs';
import { OrdinalError } from '../../core/base/errors.ts';
import type { ManifestFile } from '../../core/user-files/read-manifests.ts';
import { readFilesBesideOptions } from '../../tools/lint/render/resolve-sources.ts';

/** Throws OrdinalError `ORD_MANIFEST`. */
export function readGivenManifests(
  paths: readonly string[],
  { recursive = false } = {},
): ManifestFile[] {
  const files = readFilesBesideOptions(paths, { recursive }, RENDER_FIRST);
  if (files.some(({ objects }) => objects.length > 0)) return files;
  const action = 'pass files, directories or - (standard input) with -f';
  throw new OrdinalError('ORD_MANIFEST', 'no manifests were found', { action });
}

const RENDER_FIRST =
  'pipe the output of `kustomize build` or `helm template` into this command, with `-f -`';

/**
 * The input file for suggested kubectl commands, if it is a single regular file. kubectl cannot
 * reread stdin, and reads a folder differently.
 */
export function onlyFileOf([file, ...others]: readonly string[] = []) {
  const isFile = file && statSync(file, { throwIfNoEntry: false })?.isFile();
  return isFile && others.length === 0 ? file : undefined;
}
