// Probing the sandbox takes a tenth of a start, and what a machine can do seldom changes while it
// runs: a good answer is remembered until the next boot, or until something is installed.
import { statSync } from 'node:fs';
import { ALLOWED_TOOLS } from '../../node/runtime/command-runner.ts';
import { ownIdentity, readText } from '../../node/runtime/process-identity.ts';
import { clusterNamespaceIds } from '../../node/runtime/sandbox/cluster-namespace.ts';
import { probeSandbox, type SandboxAbilities } from '../../node/runtime/sandbox/probe-sandbox.ts';
import { readCache, removeCache, writeCache } from '../directory/cache-directory.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import { sandboxSettings } from './sandbox-settings.ts';
import { VERSION } from '../../../core/base/version.ts';

interface KnownAbilities {
  /** All that the answer may depend on. */
  readonly circumstances: string;
  readonly abilities: SandboxAbilities;
}

/** Number of the probe: what is known changes also between releases. */
const PROBE = 7;

/** What the sandbox can do: remembered, or probed now. The data directory must exist. */
export async function sandboxAbilities(directory: DataDirectory): Promise<SandboxAbilities> {
  // Where containers are kept decides whether overlays work there.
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
  // Pods that still run have the namespace that they were started in.
  return { ...abilities, ids: clusterNamespaceIds(directory.runtime) ?? abilities.ids };
}

function readKnown(name: string): KnownAbilities | undefined {
  try {
    return JSON.parse(readCache(name)?.toString() ?? '') as KnownAbilities;
  } catch {
    return undefined; // none yet
  }
}

function presentCircumstances(): string {
  const programs = [...(process.env['PATH'] ?? '').split(':'), ALLOWED_TOOLS];
  return JSON.stringify({
    bootId: ownIdentity().bootId,
    // A home may be shared by a machine and containers on it.
    rights: rightsOfProcess(),
    settings: sandboxSettings(),
    // A folder changes when a program is installed or removed.
    changedMs: [...programs, '/etc/subuid', '/etc/subgid'].map((path) => [path, changeMs(path)]),
  });
}

/** Capabilities, and whether system calls are filtered; not how often something happened. */
function rightsOfProcess(): readonly string[] {
  const lines = readText('/proc/self/status').split('\n');
  return [
    ...lines.filter((line) => /^(Cap|NoNewPrivs|Seccomp:)/.test(line)),
    readText('/proc/self/uid_map').trim(),
    readText('/proc/self/attr/current').trim(),
  ];
}

/** What was found out has turned out wrong: the next start looks again. */
export function forgetAbilities({ root }: DataDirectory): void {
  removeCache(cacheName(root));
}

/** Two versions that are used in turns must not replace each other's answers. */
const cacheName = (root: string) => `abilities-${VERSION}-${PROBE}-${statSync(root).dev}`;

/** Undefined also without permission: a PATH can contain other users' folders. */
function changeMs(path: string): number | undefined {
  try {
    return statSync(path).mtimeMs;
  } catch {
    return undefined;
  }
}
