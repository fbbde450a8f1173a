// Counts what the launcher and the server do from `ordinal up --detach` to `ordinal down`, by the
// coverage that V8 writes when each of them exits.
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { join } from 'node:path';
import { isRunning, makeDataDirectory, ordinal, type ReadyLine } from './e2e/server.ts';
import { until } from './e2e/until.ts';

export interface ProgramWork {
  /** Each function that runs has to be compiled, or read from the code cache. */
  readonly functions: number;
  readonly calls: number;
  /** Requests and watches through the in-process transport. */
  readonly requests: number;
  /** The functions with the most calls, for a failure's message. */
  readonly busiest: string;
}

export async function countStart(): Promise<Record<'launcher' | 'server', ProgramWork>> {
  const folder = makeDataDirectory();
  const coverage = join(folder, 'coverage');
  const place = ['--data-dir', join(folder, 'data')];
  // V8 does not count calls in cached code, and the work of the sandbox depends on the machine.
  const env = { NODE_V8_COVERAGE: coverage, XDG_CACHE_HOME: join(folder, 'cache') };
  const options = ['--detach', '--runtime', 'process', '--port', '0', '--output', 'json'];
  try {
    const { code, stdout, stderr } = await ordinal(['up', ...place, ...options], { env });
    await ordinal(['down', ...place, '--wipe']);
    if (code !== 0) throw new Error(`ordinal up failed: ${stderr}`);
    const { pid } = JSON.parse(stdout) as ReadyLine;
    await until('the server has exited', () => !isRunning(pid));
    const scripts = readdirSync(coverage).flatMap((name) => {
      const text = readFileSync(join(coverage, name), 'utf8');
      return (JSON.parse(text) as { result: Profiler.ScriptCoverage[] }).result;
    });
    return { launcher: workIn(scripts, 'launcher.cjs'), server: workIn(scripts, 'programs.cjs') };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function workIn(scripts: readonly Profiler.ScriptCoverage[], bundle: string): ProgramWork {
  const called = scripts
    .filter(({ url }) => url.endsWith(bundle))
    .flatMap(({ functions }) => functions)
    .map(({ functionName: name, ranges }) => ({ name, count: ranges[0]?.count ?? 0 }))
    .filter(({ count }) => count > 0)
    .toSorted((a, b) => b.count - a.count);
  const sum = (some: typeof called) => some.reduce((total, { count }) => total + count, 0);
  return {
    functions: called.length,
    calls: sum(called),
    requests: sum(called.filter(({ name }) => /^toApiRequest\d*$/.test(name))),
    busiest: called
      .slice(0, 15)
      .map(({ name, count }) => `${name || '(anonymous)'}: ${count}`)
      .join(', '),
  };
}
