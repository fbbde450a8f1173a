// Counts what the launcher and the server do from `ordinal up --detach` to `ordinal down`, by the
// coverage that V8 writes when each of them exits.
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { join } from 'node:path';
import { isRunning, makeDataDirectory, ordinal, type ReadyLine } from '../e2e/support/server.ts';
import { until } from '../e2e/support/until.ts';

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
    // The names are `coverage-PID-TIME-0.json`.
    const files = readdirSync(coverage).toSorted();
    const server = files.find((name) => name.includes(`-${pid}-`)) ?? '';
    const launcher = files.find((name) => !name.includes(`-${pid}-`)) ?? '';
    const work = (name: string) => workIn(join(coverage, name));
    return { launcher: work(launcher), server: work(server) };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function workIn(file: string): ProgramWork {
  const { result } = JSON.parse(readFileSync(file, 'utf8')) as {
    result: Profiler.ScriptCoverage[];
  };
  const called = result
    .filter(({ url }) => url.endsWith('programs.cjs'))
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
