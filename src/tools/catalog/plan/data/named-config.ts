// Finds the configuration files that a command names. Redis and its relatives read no others, and
// the file of Sentinel, which is often in the same ConfigMap, has a `dir` of its own.
import type { ConfigMap, Container } from '../../../../core/api/generated/types.ts';
import { databaseOf } from '../catalog.ts';
import { commandLineOf } from './server-commands.ts';
import { objectInNamespaceOf, type KnownObjects, type Workload } from './workload.ts';

interface Reader {
  readonly container: Container;
  readonly workload: Workload;
  readonly application: KnownObjects;
}

export const withoutComments = (text: string) => text.replaceAll(/^[ \t]*#.*/gm, '');

/** The files of the known ConfigMaps, by the paths at which the container sees them. */
export function mountedFilesOf({ container, workload, application }: Reader): Map<string, string> {
  const files = new Map<string, string>();
  for (const { name, mountPath, subPath } of container.volumeMounts ?? []) {
    const source = workload.pod.volumes?.find((volume) => volume.name === name)?.configMap;
    if (!source) continue;
    const { data = {} } =
      objectInNamespaceOf<ConfigMap>(application, workload, ['ConfigMap', source.name]) ?? {};
    const items = source.items ?? Object.keys(data).map((key) => ({ key, path: key }));
    for (const { key, path } of items) {
      const text = data[key];
      if (text === undefined) continue;
      if (!subPath) files.set(`${mountPath.replace(/\/$/, '')}/${path}`, text);
      else if (subPath === path) files.set(mountPath, text);
    }
  }
  return files;
}

export interface NamedConfig {
  /** The named scripts and files with their includes, and last the command line. */
  readonly texts: readonly string[];
  /** False if a script or a configuration file is named that the known objects do not have. */
  readonly isComplete: boolean;
}

const SENTINEL_FILE = /sentinel[^/]*\.conf$/;
const SCRIPT_OR_CONFIG = /\.conf$|(?<!entrypoint)\.sh$/;

export function namedConfigOf(reader: Reader): NamedConfig {
  const { container } = reader;
  const line = withoutComments(commandLineOf(reader));
  const files = mountedFilesOf(reader);
  const ofImage = line === '' ? databaseOf(container)?.files?.defaultConfig : undefined;
  const ofVariables = line.includes('$') ? (container.env ?? []).map(({ value }) => value) : [];
  // A set also visits the words that are added while it is iterated.
  const words = new Set(wordsOf([line, ofImage, ...ofVariables].join(' ')));
  const texts = new Map<string, string>();
  let isComplete = true;
  for (const word of words) {
    const named = [...files].filter(([path]) => isNamedBy(word, path));
    if (named.length === 0 && SCRIPT_OR_CONFIG.test(word)) isComplete = false;
    for (const [path, content] of named) {
      if (SENTINEL_FILE.test(path) || texts.has(path)) continue;
      const text = withoutComments(content);
      texts.set(path, text);
      for (const inner of wordsOf(text)) words.add(inner);
    }
  }
  return { texts: [...texts.values(), line], isComplete };
}

const wordsOf = (text: string) =>
  (text.match(/[\w./*-]+/g) ?? []).filter((word) => /[./]/.test(word));

/** `word` is a path, a path with one `*`, or a name relative to an unknown directory. */
function isNamedBy(word: string, path: string): boolean {
  const [start = '', end] = word.split('*');
  if (end !== undefined)
    return start.startsWith('/') && path.startsWith(start) && path.endsWith(end);
  // In `$DIRECTORY/redis.conf`, only the end of the path is known.
  return word.startsWith('/') ? path === word : path.endsWith(`/${word.split('/').at(-1)}`);
}
