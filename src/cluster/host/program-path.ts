// Locates Ordinal's helper programs and identifies their builds.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { crypto } from '../../core/base/late-builtins.ts';

/** The source paths, relative to this file. */
const SOURCES = {
  'inner-server': './lifecycle/inner-server.ts',
  'host-dialer': 'network/host-dialer.ts',
  'network-process': 'network/network-process.ts',
  'move-agent': '../../core/volume-copy/agent/move-agent.ts',
  'image-program': 'image/image-program.ts',
  'envtest-etcd': '../envtest/etcd-program.ts',
  'envtest-api-server': '../envtest/api-server-program.ts',
} as const;

export type ProgramName = keyof typeof SOURCES;

/**
 * The path of a helper program: its source file, or in the bundle a `.cjs` file next to this one.
 */
export function programPath(name: ProgramName): string {
  const file = import.meta.url.endsWith('.ts') ? SOURCES[name] : `${name}.cjs`;
  return fileURLToPath(new URL(file, import.meta.url));
}

/** The compressed agent of `ordinal check` for one protocol. It exists only in a build. */
export function readCheckAgent(workload: string): Buffer {
  const folder = import.meta.url.endsWith('.ts') ? '../../../dist/check-agents' : 'check-agents';
  return readFileSync(new URL(`${folder}/${workload}.cjs.gz`, import.meta.url));
}

/**
 * A hash that identifies the program's build. Hashing the entry file is enough, because it refers
 * to the rest of its code by content hashes.
 */
export function programBuildHash(name: ProgramName): string {
  return crypto()
    .createHash('sha256')
    .update(readFileSync(programPath(name)))
    .digest('hex');
}

/** Whether the installed program is the build that `mark` identifies. */
export function isCurrentProgram(name: ProgramName, mark: string): boolean {
  try {
    return programBuildHash(name) === mark;
  } catch {
    return true; // the file is being replaced, so a new process could not start
  }
}
