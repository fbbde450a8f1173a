// Lets plain processes resolve the names of pods, where the machine has libnss_wrapper. That
// library is preloaded, and answers from a hosts file before the machine's resolver is asked.
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { machine } from 'node:os';
import { dirname, join } from 'node:path';
import { readTextOrEmpty } from '../../../../core/base/read-or-empty.ts';
import { hostsText, NAMES_MAX } from './hosts-text.ts';

export function findNssWrapper(): string | undefined {
  const folders = [`/usr/lib/${machine()}-linux-gnu`, '/usr/lib64', '/usr/lib', '/usr/local/lib'];
  return folders
    .map((folder) => join(folder, 'libnss_wrapper.so'))
    .find((path) => existsSync(path));
}

/** Each namespace has its own hosts file, because it has its own short names. */
export const hostsFolder = (runtimeDirectory: string): string => join(runtimeDirectory, 'hosts');

/** Replaces the file in one step, and only if it differs, because every program then reloads it. */
export function writeHostsFile(path: string, text: string): void {
  if (readTextOrEmpty(path) === text) return;
  mkdirSync(dirname(path), { recursive: true });
  const staging = `${path}.${process.pid}.new`;
  writeFileSync(staging, text, { mode: 0o644 });
  renameSync(staging, path);
}

type Variables = Readonly<Record<string, string | undefined>>;

/**
 * The variables to add to those of a program. There are none if the library is missing, or if the
 * program has its own NSS_WRAPPER_HOSTS, which opts out.
 */
export function resolverVariables(
  own: Variables,
  { hostsFile, library = findNssWrapper() }: { hostsFile: string; library?: string | undefined },
): Record<string, string> {
  if (library === undefined || own['NSS_WRAPPER_HOSTS'] !== undefined) return {};
  // The namespace may be too new for a file, and the library complains of a missing one.
  if (!existsSync(hostsFile))
    writeHostsFile(hostsFile, hostsText([], { machineHosts: readTextOrEmpty('/etc/hosts') }));
  return {
    LD_PRELOAD: [own['LD_PRELOAD'], library].filter(Boolean).join(':'),
    NSS_WRAPPER_HOSTS: hostsFile,
    // Its hash table does not grow.
    NSS_WRAPPER_MAX_HOSTENTS: String(2 * NAMES_MAX),
  };
}
