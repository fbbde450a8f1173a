// Runs a program of the bundle with the code that V8 compiled for it the last time.
import { CodeCache } from './code-cache.ts';
import { readCache } from './directory/cache-directory.ts';
import { loadChunks } from './program-chunks.ts';

export interface ProgramHost {
  /**
   * Saves the code cache, as the exit code 0 does. A server calls this after startup, and a command
   * whose exit code reports a finding. A failure would save too little.
   */
  readonly keepCompiledCode: () => void;
  /**
   * Runs `warmUp` and saves the code that it compiles as the cache of `program`, another program of
   * this bundle. Does nothing if that cache exists.
   */
  readonly precompile: (program: string, warmUp: () => Promise<void>) => Promise<void>;
}

interface Bundle {
  readonly programs: Readonly<Record<string, (host: ProgramHost) => Promise<unknown>>>;
}

/** The name of the code cache. Each `ordinal` subcommand has its own. */
function cacheNameOf(program: string): string {
  if (program !== 'ordinal') return program;
  return `ordinal${/^[a-z]+$/.exec(process.argv[2] ?? '')?.[0] ?? ''}`;
}

/**
 * Runs the program `name` from the bundle in `folder`. `mark` identifies the build, and is part of
 * the cache key.
 */
export function runProgram(name: string, { folder, mark }: { folder: string; mark: string }): void {
  const keyOf = (owner: string) => `${owner}-${mark}-${process.version}-${process.arch}`;
  const cache = new CodeCache(keyOf(cacheNameOf(name)));
  const keepCompiledCode = () => cache.save();
  const precompile: ProgramHost['precompile'] = async (program, warmUp) => {
    if (readCache(keyOf(program))) return;
    await warmUp();
    cache.saveAs(keyOf(program));
  };
  process.once('exit', (code) => {
    if (code === 0) keepCompiledCode();
  });
  const { programs } = loadChunks(folder, cache) as Bundle;
  void programs[name]?.({ keepCompiledCode, precompile });
}
