// Caches a successful sandbox probe until the next boot or software installation. Probing takes a
// tenth of the startup time, and its result rarely changes.
import { statSync } from 'node:fs';
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';
import { VERSION } from '../../../core/base/version.ts';
import { ALLOWED_TOOLS } from '../../node/runtime/command-runner.ts';
import { ownIdentity } from '../../node/runtime/process-identity.ts';
import { clusterNamespaceIds } from '../../node/runtime/sandbox/cluster-namespace.ts';
import { probeSandbox, type SandboxAbilities } from '../../node/runtime/sandbox/probe-sandbox.ts';
import { readCache, removeCache, writeCache } from '../directory/cache-directory.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import { sandboxSettings } from './sandbox-settings.ts';

interface KnownAbilities {
  /** The cache key: everything that the probe's result may depend on. */
  readonly circumstances: string;
  readonly abilities: SandboxAbilities;
}

/** The version of the probe, which can also change between releases. */
const PROBE = 7;

/** What the sandbox can do: remembered, or probed now. The data directory must exist. */
export async function sandboxAbilities(directory: DataDirectory): Promise<SandboxAbilities> {
  // Overlay support depends on the file system of the data directory.
  const name = cacheName(directory.root);
  const circumstances = presentCircumstances();
  const known = readKnown(name);
  const isCurrent = known?.circumstances === circumstances;
  const abilities = isCurrent
    ? known.abilities
    : await probeSandbox({ scratchDir: directory.root });
  if (!isCurrent && abilities.refusal === undefined) {
    writeCache(name, JSON.stringify({ circumstances, abilities } satisfies KnownAbilities));
  }
  // An existing cluster namespace keeps its ID mapping, so that takes precedence over the probe's
  // result.
  return { ...abilities, ids: clusterNamespaceIds(directory.runtime) ?? abilities.ids };
}

function readKnown(name: string): KnownAbilities | undefined {
  try {
    return JSON.parse(readCache(name)?.toString() ?? '') as KnownAbilities;
  } catch {
    return undefined; // not cached yet
  }
}

function presentCircumstances(): string {
  const programs = [...(process.env['PATH'] ?? '').split(':'), ALLOWED_TOOLS];
  return JSON.stringify({
    bootId: ownIdentity().bootId,
    // Permissions are part of the key, because a host and its containers may share the home
    // directory and its cache.
    rights: rightsOfProcess(),
    settings: sandboxSettings(),
    // A folder's modification time changes when a program is installed or removed.
    changedMs: [...programs, '/etc/subuid', '/etc/subgid'].map((path) => [path, changeMs(path)]),
  });
}

/**
 * The process's capabilities and seccomp mode, without the changing counters of its status file.
 */
function rightsOfProcess(): readonly string[] {
  const lines = readTextOrEmpty('/proc/self/status').split('\n');
  return [
    ...lines.filter((line) => /^(Cap|NoNewPrivs|Seccomp:)/.test(line)),
    readTextOrEmpty('/proc/self/uid_map').trim(),
    readTextOrEmpty('/proc/self/attr/current').trim(),
  ];
}

/** Discards a cached result that proved wrong, so that the next start probes again. */
export function forgetSandboxAbilities({ root }: DataDirectory): void {
  removeCache(cacheName(root));
}

/**
 * The cache file's name. It includes the version, so that two releases that are used alternately do
 * not overwrite each other's results.
 */
const cacheName = (root: string) => `abilities-${VERSION}-${PROBE}-${statSync(root).dev}`;

/**
 * The modification time, or undefined if the path is missing or inaccessible. PATH can contain
 * other users' folders.
 */
function changeMs(path: string): number | undefined {
  try {
    return statSync(path).mtimeMs;
  } catch {
    return undefined;
  }
}
