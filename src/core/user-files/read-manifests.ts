// Manifests as `kubectl apply -f` takes them: files, folders and standard input, with several
// documents each, and lists.
import { readdirSync, statSync } from 'node:fs';
import { basename, extname, join } from 'node:path';
import type { KubernetesObject } from '../api/meta/object.ts';
import { numberedDocuments } from '../api/meta/yaml-documents.ts';
import { errorMessage } from '../base/errors.ts';
import { isInlineContent } from '../base/given-text.ts';
import { objectsOf } from '../client/manifest-objects.ts';
import { readUserFile } from './user-file.ts';

const EXTENSIONS = ['.json', '.yaml', '.yml'];
/** The size limit of a manifest file. The largest charts render a few MiB, most of it CRDs. */
const FILE_MIB_MAX = 64;

export interface ManifestFile {
  /** Its path, or how errors name it. */
  readonly name: string;
  readonly text: string;
  readonly objects: readonly KubernetesObject[];
}

/**
 * Throws OrdinalError `ORD_MANIFEST`. `-` is standard input; inline YAML or JSON is parsed
 * directly.
 */
export function readManifestFiles(
  paths: readonly string[],
  recursive: boolean,
  isSkipped: (nameInFolder: string) => boolean = () => false,
): ManifestFile[] {
  return paths.flatMap((path) => {
    if (isInlineContent(path)) return [parsed(path, 'the given text')];
    const files = path === '-' ? [path] : filesOf(path, recursive);
    return files
      .filter((file) => file === path || !isSkipped(basename(file)))
      .map((file) => parsed(read(file), file));
  });
}

export const readManifests = (...input: Parameters<typeof readManifestFiles>) =>
  readManifestFiles(...input).flatMap(({ objects }) => objects);

function parsed(text: string, name: string): ManifestFile {
  try {
    return { name, text, objects: objectsOf(text, name) };
  } catch (error) {
    if (/\bline \d/.test(errorMessage(error))) throw error;
    // Fails again at the faulty document, this time with the line at which that starts.
    for (const { text: document, line } of numberedDocuments(text)) {
      const start = document.split('\n').findIndex((candidate) => /^\s*[^\s#]/.test(candidate));
      objectsOf(document, `${name}:${line + Math.max(start, 0)}`);
    }
    throw error;
  }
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
