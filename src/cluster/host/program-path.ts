// Where the programs of ours are that one starts for another, and which build of them runs.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { crypto } from '../../core/base/late-builtins.ts';

/** Where their sources are, seen from here. */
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

/** In the bundle each is a program beside this one. */
export function programPath(name: ProgramName): string {
  const file = import.meta.url.endsWith('.ts') ? SOURCES[name] : `${name}.cjs`;
  return fileURLToPath(new URL(file, import.meta.url));
}

/** The compressed agent of `ordinal check` for one protocol. It exists only in a build. */
export function readCheckAgent(workload: string): Buffer {
  const folder = import.meta.url.endsWith('.ts') ? '../../../dist/check-agents' : 'check-agents';
  return readFileSync(new URL(`${folder}/${workload}.cjs.gz`, import.meta.url));
}

/** Differs between builds: a bundled program names what it loads by the hashes of that. */
export function programMark(name: ProgramName): string {
  return crypto()
    .createHash('sha256')
    .update(readFileSync(programPath(name)))
    .digest('hex');
}

/** Would the program have this mark if it were started now? */
export function isCurrentProgram(name: ProgramName, mark: string): boolean {
  try {
    return programMark(name) === mark;
  } catch {
    return true; // it is being replaced, and another could not start
  }
}
