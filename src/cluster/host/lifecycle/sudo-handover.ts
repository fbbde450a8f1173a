// Makes root's cluster available to the user who called sudo. Root starts a helper as that user, so
// that every file in the user's home belongs to the user.
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { errorMessage } from '../../../core/base/errors.ts';
import { crypto } from '../../../core/base/late-builtins.ts';
import { ENTRY_SCRIPT_PATH } from '../../../core/shell/printed-commands.ts';
import { printMessage } from '../../../core/shell/terminal-message.ts';
import {
  createDataDirectory,
  dataDirectory,
  dataHome,
  DEFAULT_NAME,
  defaultDataDirectory,
  type DataDirectory,
} from '../directory/data-directory.ts';
import { existingReservedNames } from '../directory/directory-mark.ts';
import { markDirectory } from '../directory/directory-owner.ts';
import {
  readServerRecord,
  writeServerRecord,
  type ServerRecord,
} from '../directory/server-record.ts';
import { sudoCaller, type SudoCaller } from '../directory/sudo-caller.ts';
import type { AddedContext } from '../kubeconfig/user-kubeconfig.ts';
import { installContext } from './cluster-context.ts';
import { clusterLocationArguments } from './cluster-location.ts';
import { readLastStart, rememberCallerDirectory } from './last-options.ts';

/** The helper's input. */
interface Shown {
  readonly name: string;
  /** Whether to add a context to the user's default kubeconfig. */
  readonly isPlain: boolean;
  readonly kubeconfig: string;
  readonly record: ServerRecord;
}

export interface SharedRootCluster {
  /** The path of a kubeconfig that the user can read. */
  readonly kubeconfig: string;
  readonly context?: AddedContext | undefined;
}

/** Returns undefined without sudo. Failures are only reported, and the cluster keeps running. */
export async function shareWithSudoCaller(
  directory: DataDirectory,
  { name, isPlain }: Pick<Shown, 'name' | 'isPlain'>,
): Promise<SharedRootCluster | undefined> {
  const caller = sudoCaller();
  const record = caller && readServerRecord(directory)?.record;
  if (!caller || !record) return undefined;
  const kubeconfig = readFileSync(directory.kubeconfig, 'utf8');
  const ofRoot = { dataDir: directory.root, place: clusterLocationArguments(directory.root) };
  const shown: Shown = { name, isPlain, kubeconfig, record: { ...record, ofRoot } };
  const child = spawn(process.execPath, [ENTRY_SCRIPT_PATH, 'see-root-cluster'], {
    ...asCaller(caller),
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  child.stdin.on('error', () => {}); // the helper exited and reports its own error
  try {
    const failed = new Promise<never>((_, reject) => child.once('error', reject));
    child.stdin.end(JSON.stringify(shown));
    const seen = JSON.parse(await Promise.race([text(child.stdout), failed])) as SharedRootCluster;
    rememberCallerDirectory(directory, { ...caller, root: dirname(seen.kubeconfig) });
    return seen;
  } catch (error) {
    const why = errorMessage(error);
    printMessage(`ordinal: the user who ran sudo cannot use the cluster: ${why}`);
    return undefined;
  }
}

/** Removes the sudo user's files for a stopped cluster, running as that user. */
export function unshareFromSudoCaller(directory: DataDirectory): void {
  const { seen } = readLastStart(directory);
  if (!seen || process.geteuid?.() !== 0) return;
  // The directory may hold one of the user's own clusters by now.
  const { ofRoot } = readServerRecord(dataDirectory(seen.root))?.record ?? {};
  if (ofRoot?.dataDir !== directory.root) return;
  const argv = [ENTRY_SCRIPT_PATH, 'down', '--data-dir', seen.root];
  spawnSync(process.execPath, argv, { ...asCaller(seen), stdio: 'ignore' });
}

const asCaller = ({ uid, gid, home }: SudoCaller) => {
  return { cwd: '/', uid, gid, env: { PATH: process.env['PATH'], HOME: home } };
};

/** Implements `ordinal see-root-cluster`, which runs as the sudo user. */
export async function registerRootCluster(input: string): Promise<SharedRootCluster> {
  const { name, isPlain, kubeconfig, record } = JSON.parse(input) as Shown;
  const directory = folderFor(name, { isPlain, record });
  createDataDirectory(directory);
  markDirectory(directory);
  writeFileSync(directory.kubeconfig, kubeconfig, { mode: 0o600 });
  writeServerRecord(directory, { ...record, kubeconfig: directory.kubeconfig });
  const context = await installContext({ directory, kubeconfig: undefined, isPlain });
  return { kubeconfig: directory.kubeconfig, context };
}

/**
 * Chooses the user's directory that represents root's cluster: the default data directory for
 * `name` if possible, or a separate folder if, for example, the user has a cluster there.
 */
function folderFor(name: string, { isPlain, record }: Pick<Shown, 'isPlain' | 'record'>) {
  const usual = dataDirectory(defaultDataDirectory(process.env, name));
  if (isPlain && isFree(usual)) return usual;
  const hash = crypto()
    .createHash('sha256')
    .update(record.ofRoot?.dataDir ?? '');
  const folder = `${DEFAULT_NAME}-root-${hash.digest('hex').slice(0, 8)}`;
  return dataDirectory(join(dataHome(process.env), folder));
}

function isFree(directory: DataDirectory): boolean {
  if (!existsSync(directory.root) || existingReservedNames(directory).length === 0) return true;
  return readServerRecord(directory)?.record.ofRoot !== undefined;
}
