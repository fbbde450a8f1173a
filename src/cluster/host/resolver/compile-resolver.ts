// Compiles the resolver for plain processes, and tries whether the result works.
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { promisify } from 'node:util';
import { canExecute } from '../../node/runtime/caller-file.ts';
import { withToolPath } from '../../node/runtime/command-runner.ts';
import { resolverVariables } from '../../node/runtime/process/resolver-variables.ts';

/** Each step takes less than a second on an idle machine. */
const STEP_TIMEOUT_MS = 15_000;

/**
 * The library uses the C library of the program that loads it. musl can load neither glibc's
 * loader, nor the functions that `_FORTIFY_SOURCE` calls.
 */
const FLAGS = ['-O2', '-shared', '-fPIC', '-nostdlib', '-U_FORTIFY_SOURCE'];

/** The build puts the file beside the bundles. */
export const resolverSource = (): string =>
  readFileSync(new URL('pod-resolver.c', import.meta.url), 'utf8');

const toolPath = () => withToolPath(process.env)['PATH'] ?? '';

export function findCompiler(): string | undefined {
  const folders = toolPath().split(':').filter(isAbsolute);
  return ['cc', 'gcc', 'clang']
    .flatMap((name) => folders.map((folder) => join(folder, name)))
    .find(canExecute);
}

/** Returns the shared library. Throws the error of `execFile`. */
export function compileResolver(compiler: string): Promise<Buffer> {
  return inTemporaryFolder(async (cwd) => {
    writeFileSync(join(cwd, 'resolver.c'), resolverSource());
    const args = [...FLAGS, '-o', 'resolver.so', 'resolver.c', '-ldl'];
    const env = { PATH: toolPath(), TMPDIR: cwd, LC_ALL: 'C' };
    await promisify(execFile)(compiler, args, { cwd, env, timeout: STEP_TIMEOUT_MS });
    return readFileSync(join(cwd, 'resolver.so'));
  });
}

/** Throws unless a program that preloads the library gets an address from the hosts file. */
export function tryResolver(resolver: string): Promise<void> {
  return inTemporaryFolder(async (folder) => {
    const hostsFile = join(folder, 'hosts');
    const address = '127.1.2.3';
    // With this alias, a library that does not work causes no DNS query.
    writeFileSync(hostsFile, `${address} trial.default.svc.cluster.local localhost\n`);
    const script = "require('dns').lookup('localhost', 4, (_, address) => console.log(address))";
    const { LD_LIBRARY_PATH } = process.env;
    const env = { LD_LIBRARY_PATH, ...resolverVariables({}, { hostsFile, resolver }) };
    const options = { env, timeout: STEP_TIMEOUT_MS };
    const { stdout } = await promisify(execFile)(process.execPath, ['-e', script], options);
    if (stdout.trim() !== address) throw new Error('the library resolved no name in a trial');
  });
}

async function inTemporaryFolder<T>(work: (folder: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-resolver-'));
  try {
    return await work(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
