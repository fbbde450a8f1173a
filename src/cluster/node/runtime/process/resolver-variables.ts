// Lets plain processes resolve the names of pods. A preloaded library answers from a hosts file
// before the machine's resolver is asked: our own resolver, or else the machine's libnss_wrapper.
import { chmodSync, existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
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

/** Replaces the file in one step, and only if it differs, because libnss_wrapper reloads it. */
export function writeHostsFile(path: string, text: string): void {
  if (readTextOrEmpty(path) === text) return;
  mkdirSync(dirname(path), { recursive: true });
  const staging = `${path}.${process.pid}.new`;
  writeFileSync(staging, text);
  // The users of all pods read it, whatever the umask is.
  chmodSync(dirname(path), 0o755);
  chmodSync(staging, 0o644);
  renameSync(staging, path);
}

type Variables = Readonly<Record<string, string | undefined>>;

interface ResolverOptions {
  readonly hostsFile: string;
  /** The pod's own names and its `hostAliases`. Only our own resolver reads it. */
  readonly podHostsFile?: string;
  /** The path of our own resolver, if it could be built. */
  readonly resolver?: string | undefined;
}

/**
 * The variables to add to those of a program. There are none if there is no library, or if the
 * program has its own NSS_WRAPPER_HOSTS, which opts out.
 */
export function resolverVariables(
  own: Variables,
  { hostsFile, podHostsFile, resolver }: ResolverOptions,
): Record<string, string> {
  const library = resolver !== undefined && existsSync(resolver) ? resolver : findNssWrapper();
  if (library === undefined || own['NSS_WRAPPER_HOSTS'] !== undefined) return {};
  const preload = {
    LD_PRELOAD: [own['LD_PRELOAD'], library].filter(Boolean).join(':'),
    // AddressSanitizer otherwise ends a program in which another library is loaded before it.
    ASAN_OPTIONS: ['verify_asan_link_order=0', own['ASAN_OPTIONS']].filter(Boolean).join(':'),
  };
  if (library === resolver) {
    const ofPod = podHostsFile !== undefined && { ORDINAL_POD_HOSTS_FILE: podHostsFile };
    return { ...preload, ORDINAL_HOSTS_FILE: hostsFile, ...ofPod };
  }
  // The namespace may be too new for a file, and libnss_wrapper complains of a missing one.
  if (!existsSync(hostsFile))
    writeHostsFile(hostsFile, hostsText([], { machineHosts: readTextOrEmpty('/etc/hosts') }));
  return {
    ...preload,
    NSS_WRAPPER_HOSTS: hostsFile,
    // Its hash table does not grow.
    NSS_WRAPPER_MAX_HOSTENTS: String(2 * NAMES_MAX),
  };
}
