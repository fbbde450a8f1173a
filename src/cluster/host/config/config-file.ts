// `ordinal up --config`: reads options from a configuration file. Options on the command line take
// precedence.
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { decodeTextFile } from '../../../core/api/meta/text-encoding.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';
import { readUpTo } from '../../../core/base/read-up-to.ts';
import { printMessage } from '../../../core/shell/terminal-message.ts';
import type { ClusterLayout } from '../../embedded/layout.ts';
import type { UpOptions } from '../lifecycle/up-options.ts';
import { readConfig } from './read-config.ts';

/**
 * The size limit of a configuration file. Real files have a few KiB, and the YAML parser takes
 * quadratic time for a map with many keys.
 */
const FILE_MIB_MAX = 1 / 8;

/**
 * These options are not remembered from the last `up`, so an option that is removed from the file
 * returns to its default.
 */
const OF_THE_FILE = ['httpPort', 'httpsPort', 'registryPort'];

/**
 * Reads the options that are not in `given` from the file (`-` is stdin), and adds their names to
 * `given`. Throws OrdinalError `ORD_CONFIG`.
 */
export function optionsOfFile(path: string, given: Set<string>): Partial<UpOptions> {
  const { options, registries, notes } = readConfig(
    readText(path),
    path === '-' ? 'the input' : path,
    { env: process.env, readFile: (name) => readText(besideOrHere(name, path)) },
  );
  const mounted = new Set(
    options.layout?.nodes.flatMap(({ mounts }) => mounts.map((mount) => mount.hostPath)),
  );
  const absent = [...mounted]
    .filter((folder) => !existsSync(folder))
    .map((folder) => `the directory ${folder} to mount does not exist yet`);
  for (const note of [...notes, ...absent, ...privilegedPorts(options.layout)])
    printMessage(`ordinal: ${note}`);
  const taken = Object.entries(options).filter(
    ([name, value]) => !given.has(name) && (value !== undefined || OF_THE_FILE.includes(name)),
  );
  for (const [name] of taken) given.add(name);
  return { ...Object.fromEntries(taken), registries: registries ?? '' };
}

function readText(path: string): string {
  try {
    return decodeTextFile(readUpTo(path === '-' ? 0 : path, FILE_MIB_MAX));
  } catch (cause) {
    const message = `cannot read the configuration file ${path}: ${errorMessage(cause)}`;
    throw new OrdinalError('ORD_CONFIG', message, { cause });
  }
}

/**
 * Resolves a file name as k3d does: next to the configuration file first, then in the working
 * directory.
 */
function besideOrHere(name: string, configPath: string): string {
  const beside = resolve(dirname(configPath), name);
  return existsSync(beside) ? beside : name;
}

/**
 * Returns a warning if the file maps host ports that only root can open. Such files work with kind,
 * whose container engine runs as root.
 */
function privilegedPorts(layout: ClusterLayout | undefined): string[] {
  if (process.platform !== 'linux' || process.geteuid?.() === 0) return [];
  const first = Number(readTextOrEmpty('/proc/sys/net/ipv4/ip_unprivileged_port_start') || 1024);
  const ports = (layout?.ports ?? []).map(({ at }) => at.port).filter((port) => port < first);
  if (ports.length === 0) return [];
  return [
    `only root can open the host ports ${ports.join(', ')}; Ingresses use 8080 and 8443 in place of 80 and 443`,
  ];
}
