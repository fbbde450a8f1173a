// Runs a program of the bundle with what the JavaScript engine compiled of it the last time:
// compiling costs more than all else that a start does. Node.js 20 has no such cache of its own.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { Script } from 'node:vm';
import { readCache, writeCache } from './directory/cache-directory.ts';

export interface ProgramHost {
  /** To be called when the program has started: what it runs later need not be quick at once. */
  readonly keepCompiledCode: () => void;
  /**
   * Unless another program of this bundle has cached code, caches what `warmUp` compiles for it.
   */
  readonly precompile: (program: string, warmUp: () => Promise<void>) => Promise<void>;
}

type Bundle = (
  require: NodeJS.Require,
  filename: string,
) => { readonly programs: Readonly<Record<string, (host: ProgramHost) => Promise<unknown>>> };

/** Its bundle, and the name of what it runs of that. */
function partOf(program: string): readonly [bundle: string, part: string] {
  if (program !== 'ordinal') return ['programs', program];
  const [command = '', ...words] = process.argv.slice(2);
  const isDetached = words.includes('--detach') || words.includes('-d');
  const hasCheckpoint = words.some((word) => word.startsWith('--from'));
  if (command === 'up' && isDetached)
    return ['launcher', hasCheckpoint ? 'launcher-from' : 'launcher'];
  if (command === 'ui') return ['ui-program', 'ui'];
  return ['programs', `ordinal${/^[a-z]+$/.exec(command)?.[0] ?? ''}`];
}

/** `mark` differs between builds. */
export function runProgram(name: string, { folder, mark }: { folder: string; mark: string }): void {
  const [bundleName, part] = partOf(name);
  const filename = join(folder, `${bundleName}.cjs`);
  const keyOf = (owner: string) => `${owner}-${mark}-${process.version}-${process.arch}`;
  const key = keyOf(part);
  // The bundle is ASCII: as Latin-1 it takes half the memory, and no decoding.
  const source = readFileSync(filename, 'latin1');
  const cachedData = readCache(key);
  const script = new Script(source, { filename, cachedData });
  let isKept = cachedData !== undefined && script.cachedDataRejected === false;
  const keepCompiledCode = () => {
    if (isKept) return;
    isKept = true;
    writeCache(key, script.createCachedData());
  };
  const precompile: ProgramHost['precompile'] = async (program, warmUp) => {
    if (readCache(keyOf(program))) return;
    await warmUp();
    writeCache(keyOf(program), script.createCachedData());
    // This program's own cache would get all of that code too.
    isKept = true;
  };
  process.once('exit', (code) => {
    if (code === 0) keepCompiledCode();
  });
  const bundle = script.runInThisContext() as Bundle;
  void bundle(createRequire(filename), filename).programs[name]?.({ keepCompiledCode, precompile });
}
