// Finds the configuration files that a command names. Redis and its relatives read no others, and
// the file of Sentinel, which is often in the same ConfigMap, has a `dir` of its own.
import type { Container } from '../../../../core/api/generated/types.ts';
import { databaseOf } from '../catalog.ts';
import { CLUSTERING_PROGRAMS } from '../clustering-programs.ts';
import {
  settingsOf,
  type ContainerInVersion,
  type ContainerSettings,
} from './container-settings.ts';
import { commandLineOf } from './server-commands.ts';

export const withoutComments = (text: string) => text.replaceAll(/^[ \t]*#.*/gm, '');

export interface NamedConfig {
  /** The named scripts and files with their includes, and last the command line. */
  readonly texts: readonly string[];
  /** The paths of those scripts and files. */
  readonly paths: readonly string[];
  /** False if a script or a configuration file is named that the known objects do not have. */
  readonly isComplete: boolean;
}

const WATCHER_FILES = CLUSTERING_PROGRAMS.flatMap(({ watcher }) => watcher?.file ?? []);
const SCRIPT_OR_CONFIG = /\.conf$|(?<!entrypoint)\.sh$/;

/** The settings of the server itself, without those of a Sentinel that its script starts too. */
export const namedConfigOf = (server: ContainerInVersion) =>
  namedFilesOf(server.container, settingsOf(server), WATCHER_FILES);

export function namedFilesOf(
  container: Container,
  { variables, files }: Pick<ContainerSettings, 'variables' | 'files'>,
  skipped: readonly RegExp[] = [],
): NamedConfig {
  const line = withoutComments(commandLineOf({ container }));
  const ofImage = line === '' ? databaseOf(container)?.files?.defaultConfig : undefined;
  const ofVariables = line.includes('$') ? variables.map(({ value }) => value) : [];
  // A set also visits the words that are added while it is iterated.
  const words = new Set(wordsOf([line, ofImage, ...ofVariables].join(' ')));
  const texts = new Map<string, string>();
  let isComplete = true;
  for (const word of words) {
    const named = files.filter(({ path, value }) => value !== undefined && isNamedBy(word, path));
    if (named.length === 0 && SCRIPT_OR_CONFIG.test(word)) isComplete = false;
    for (const { path, value = '' } of named) {
      if (skipped.some((file) => file.test(path)) || texts.has(path)) continue;
      const text = withoutComments(value);
      texts.set(path, text);
      for (const inner of wordsOf(text)) words.add(inner);
    }
  }
  return { texts: [...texts.values(), line], paths: [...texts.keys()], isComplete };
}

const wordsOf = (text: string) =>
  (text.match(/[\w./*-]+/g) ?? []).filter((word) => /[./]/.test(word));

/** `word` is a path, a path with one `*`, or a name relative to an unknown directory. */
export function isNamedBy(word: string, path: string): boolean {
  const [start = '', end] = word.split('*');
  if (end !== undefined)
    return start.startsWith('/') && path.startsWith(start) && path.endsWith(end);
  // In `$DIRECTORY/redis.conf`, only the end of the path is known.
  return word.startsWith('/') ? path === word : path.endsWith(`/${word.split('/').at(-1)}`);
}
