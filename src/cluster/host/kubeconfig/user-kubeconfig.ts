// Manages a cluster's context in the user's kubeconfig, as kind and minikube do: `up` adds it and
// `down` removes it. Nothing else in the file is changed.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, delimiter, dirname, join, resolve } from 'node:path';
import { isJsonObject } from '../../../core/api/meta/object.ts';
import { decodeText } from '../../../core/api/meta/text-encoding.ts';
import { OrdinalError, systemErrorCode } from '../../../core/base/errors.ts';
import { k3dContextName } from '../../apiserver/identity/kubeconfig-file.ts';
import { homeFolder, type DataDirectory } from '../directory/data-directory.ts';
import { isBlank, isEmptyText, kubeconfigEntryOwner, type ClusterEntry } from './cluster-entry.ts';
import { addEntry, parseKubeconfig, removeEntry, type ParsedKubeconfig } from './edit-yaml.ts';
import { changeFileUnderLock, readFileIfExists, type LockedFileChange } from './locked-file.ts';

/** Where `up` has put a context; kept in the data directory for `down`. */
interface PlacedContext {
  readonly file: string;
  readonly name: string;
  /** Whether `up` created the file. */
  readonly isNew: boolean;
}

/** The files that kubectl reads by default: the files of KUBECONFIG, or `~/.kube/config`. */
export function userKubeconfigs(environment: NodeJS.ProcessEnv): string[] {
  const named = (environment['KUBECONFIG'] ?? '').split(delimiter).filter((path) => path !== '');
  // Skips a cluster's own kubeconfig, which is in KUBECONFIG if the user ran the `export` command
  // that `up` prints.
  const files = [...new Set(named.map((path) => resolve(path)))].filter(
    (path) => !isOfOrdinal(path),
  );
  return files.length > 0 ? files : [join(homeFolder(), '.kube', 'config')];
}

function isOfOrdinal(path: string): boolean {
  return (
    basename(path) === 'kubeconfig' &&
    readFileIfExists(join(dirname(path), 'owner.json')) !== undefined
  );
}

/**
 * The file that a new context goes into, by kubectl's rule: the first that exists, else the last.
 */
export function fileForNewContext(files: readonly string[]): string {
  return files.find((path) => readFileIfExists(path) !== undefined) ?? files.at(-1) ?? '';
}

export interface AddContextOptions {
  /** The kubeconfig files in kubectl's order, in which the first current context wins. */
  readonly files: readonly string[];
  readonly directory: DataDirectory;
  /**
   * Whether to create a missing folder. True for `~/.kube`; the folder of an explicitly named file
   * must already exist.
   */
  readonly makesFolder: boolean;
}

export interface AddedContext {
  readonly file: string;
  readonly name: string;
  /** True if kubectl talks to this cluster by default. */
  readonly isCurrent: boolean;
}

/**
 * Adds the context from the data directory's own kubeconfig, and makes it the current context if
 * there is none. On failure, throws OrdinalError `ORD_KUBECONFIG` and leaves the file unchanged.
 */
export async function addContext(options: AddContextOptions): Promise<AddedContext> {
  const { files, directory, makesFolder } = options;
  const own = readFileSync(directory.kubeconfig, 'utf8');
  const name = /^current-context: "?(.*?)"?$/m.exec(own)?.[1] ?? '';
  const file = fileForNewContext(files);
  const others = files.filter((path) => path !== file).map(currentIn);
  let current = others.find((other) => other !== '') ?? '';
  const change = (bytes: Buffer | undefined): LockedFileChange => {
    remember(directory, { file, name, isNew: bytes === undefined });
    const decoded = decode(bytes, file);
    if (decoded.trim() === '') {
      current ||= name;
      return Buffer.from(current === name ? own : withoutCurrent(own));
    }
    const entry = entryIn(own, directory.kubeconfig);
    const parsed = parseKubeconfig(decoded, file);
    if (kubeconfigEntryOwner(parsed.config, entry) === 'foreign') throw nameTaken(file, name);
    const mayBeCurrent = current === '';
    const text = addEntries(parsed, entry, { mayBeCurrent, path: file });
    current ||= currentOf(parsed) || name;
    return Buffer.from(text);
  };
  if (makesFolder) mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  await changeFileUnderLock(file, change);
  return { file, name, isCurrent: current === name };
}

/**
 * Adds the entry to the kubeconfig under its name, and also under its alias unless another cluster
 * uses the alias.
 */
function addEntries(
  parsed: ParsedKubeconfig,
  entry: ClusterEntry,
  options: Parameters<typeof addEntry>[2],
): string {
  const second = entry.alias && { ...entry, name: entry.alias };
  if (!second || kubeconfigEntryOwner(parsed.config, second) === 'foreign') {
    return addEntry(parsed, { ...entry, alias: undefined }, options);
  }
  const first = parseKubeconfig(addEntry(parsed, entry, options), options.path);
  return addEntry(first, second, { ...options, mayBeCurrent: false });
}

/** Throws OrdinalError `ORD_KUBECONFIG` if a context could not be added to the file. */
export function assertKubeconfigAcceptsContext(file: string, name: string): void {
  if (!existsSync(dirname(file))) {
    const message = `the directory ${dirname(file)} for the kubeconfig does not exist`;
    throw new OrdinalError('ORD_KUBECONFIG', message, {
      action: 'create it, or choose another path',
    });
  }
  const text = decode(readFileIfExists(file), file);
  if (text.trim() === '') return;
  const { config } = parseKubeconfig(text, file);
  const isForeign = kubeconfigEntryOwner(config, { name, cluster: {}, user: {} }) === 'foreign';
  if (isForeign) throw nameTaken(file, name);
}

/**
 * Removes the contexts that `up` has added, and nothing else. A file that can't be changed is
 * reported to `onProblem` and left for the next time.
 */
export async function removeContexts(
  directory: DataDirectory,
  onProblem: (error: OrdinalError) => void,
): Promise<void> {
  const placed = placedContexts(directory);
  if (placed.length === 0) return;
  const left: PlacedContext[] = [];
  for (const context of placed) {
    try {
      await removeContext(directory, context);
    } catch (error) {
      if (!(error instanceof OrdinalError)) throw error;
      left.push(context);
      onProblem(error);
    }
  }
  if (left.length === 0) rmSync(directory.contextsFile, { force: true });
  else writePlaced(directory, left);
}

async function removeContext(directory: DataDirectory, placed: PlacedContext): Promise<void> {
  const { file, name, isNew } = placed;
  const own = readFileIfExists(directory.kubeconfig)?.toString();
  if (own === undefined || readFileIfExists(file) === undefined) return;
  const entry = { ...entryIn(own, directory.kubeconfig), name };
  await changeFileUnderLock(file, (bytes) => {
    const text = decode(bytes, file);
    const left = [k3dContextName(name), name].reduce((rest, contextName) => {
      const parsed = parseKubeconfig(rest, file);
      const isOurs =
        kubeconfigEntryOwner(parsed.config, { ...entry, name: contextName }) === 'ours';
      return isOurs ? removeEntry(parsed, contextName, { path: file }) : rest;
    }, text);
    if (left === text) return undefined;
    return isNew && isBlank(parseKubeconfig(left, file).config) ? 'remove' : Buffer.from(left);
  });
}

function decode(bytes: Buffer | undefined, path: string): string {
  try {
    const decoded = decodeText(bytes ?? Buffer.alloc(0));
    if (!decoded.includes('\0')) return decoded;
  } catch {
    // An invalid encoding is reported below, with the same error as a binary file.
  }
  throw new OrdinalError('ORD_KUBECONFIG', `${path} is not encoded in UTF-8 or UTF-16`, {
    action: 'the file was not changed; save it in UTF-8, or specify another file with --kubeconfig',
  });
}

function nameTaken(file: string, name: string): OrdinalError {
  const message = `${file} already has a context "${name}" for another cluster`;
  return new OrdinalError('ORD_KUBECONFIG', message, { action: 'choose another name with --name' });
}

/** Reads the cluster entry from a kubeconfig that Ordinal wrote. */
function entryIn(text: string, path: string): ClusterEntry {
  const { config } = parseKubeconfig(text, path);
  const first = (list: unknown) =>
    Array.isArray(list) ? (list as Record<string, unknown>[])[0] : {};
  const { name: alias, cluster } = first(config['clusters']) ?? {};
  const { name } = first(config['contexts']) ?? {};
  const { user } = first(config['users']) ?? {};
  return { name, cluster, user, alias: alias === name ? undefined : alias } as ClusterEntry;
}

function currentOf({ config }: ParsedKubeconfig): string {
  const current = config['current-context'];
  return isEmptyText(current) ? '' : String(current);
}

/** An unreadable file has no current context, as in kubectl. */
function currentIn(path: string): string {
  try {
    return currentOf(parseKubeconfig(decode(readFileIfExists(path), path), path));
  } catch (error) {
    if (error instanceof OrdinalError || systemErrorCode(error) !== undefined) return '';
    throw error;
  }
}

function withoutCurrent(text: string): string {
  return text.replace(/^current-context: .*$/m, 'current-context: ""');
}

function placedContexts({ contextsFile }: DataDirectory): PlacedContext[] {
  try {
    const list: unknown = JSON.parse(readFileSync(contextsFile, 'utf8'));
    return Array.isArray(list) ? list.filter(isPlaced) : [];
  } catch {
    return [];
  }
}

function isPlaced(value: unknown): value is PlacedContext {
  return (
    isJsonObject(value) && typeof value['file'] === 'string' && typeof value['name'] === 'string'
  );
}

/**
 * Records where a context was placed. An existing record is not overwritten, so a file that an
 * earlier `up` created keeps its `isNew` flag.
 */
function remember(directory: DataDirectory, context: PlacedContext): void {
  const known = placedContexts(directory);
  const isKnown = known.some(({ file, name }) => file === context.file && name === context.name);
  if (!isKnown) writePlaced(directory, [...known, context]);
}

function writePlaced({ contextsFile }: DataDirectory, contexts: readonly PlacedContext[]): void {
  writeFileSync(contextsFile, `${JSON.stringify(contexts)}\n`, { mode: 0o600 });
}
