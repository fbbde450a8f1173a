// Provides the library that gives plain processes the names of pods. It is compiled once for each
// user. A cluster preloads a copy, because the cache is private and may be deleted at any time.
import { existsSync, statSync } from 'node:fs';
import { machine } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';
import { cacheDirectory, readCache, writeCache } from '../directory/cache-directory.ts';
import { compileResolver, findCompiler, resolverSource, tryResolver } from './compile-resolver.ts';
import { contentHash, installLibrary } from './install-library.ts';

/** For a cluster of root whose data directory other users cannot reach, as below /root. */
const SYSTEM_CACHE = '/var/cache/ordinal';

/** Several machines may share a home directory. */
const libraryKey = () =>
  `resolver-${contentHash([resolverSource(), machine(), readTextOrEmpty('/etc/os-release')].join())}.so`;

/** A failure counts for the day, unless the compiler changes or the C headers are installed. */
function failureKey(compiler: string): string {
  const tools = [compiler, statSync(compiler).mtimeMs, existsSync('/usr/include/netdb.h')];
  const day = new Date(systemClock.now()).toDateString();
  return `resolver-${contentHash([libraryKey(), ...tools, day].join())}.failed`;
}

/** Whether the resolver has been built, or there is a compiler with which that has not failed. */
export function canProvideResolver(): boolean {
  if (readCache(libraryKey())) return true;
  const compiler = findCompiler();
  return compiler !== undefined && !readCache(failureKey(compiler));
}

/**
 * Returns the path to preload, in `clusterFolder` if that is fit for it. Returns undefined without
 * a compiler, and after a failure, which `onFailure` gets.
 */
export async function provideResolver(
  clusterFolder: string,
  onFailure: (cause: string) => void = () => {},
): Promise<string | undefined> {
  try {
    const cached = readCache(libraryKey());
    if (cached) return install(cached, clusterFolder);
    const compiler = findCompiler();
    return compiler === undefined ? undefined : await build(compiler, clusterFolder);
  } catch (error) {
    onFailure(errorMessage(error));
    return undefined;
  }
}

async function build(compiler: string, clusterFolder: string): Promise<string> {
  const earlierFailure = readCache(failureKey(compiler));
  if (earlierFailure) throw new Error(earlierFailure.toString());
  const rememberFailure = (error: { killed?: boolean; code?: unknown }): never => {
    // A timeout, or a system error such as ENOSPC, may not happen again.
    const isPassing = error.killed === true || typeof error.code === 'string';
    if (!isPassing) writeCache(failureKey(compiler), errorMessage(error));
    throw error;
  };
  const library = await compileResolver(compiler).catch(rememberFailure);
  const path = install(library, clusterFolder);
  await tryResolver(path).catch(rememberFailure);
  writeCache(libraryKey(), library);
  return path;
}

function install(library: Buffer, clusterFolder: string): string {
  const cache = cacheDirectory();
  const spare = process.geteuid?.() === 0 ? SYSTEM_CACHE : cache && join(cache, 'resolver');
  const folders = spare === undefined ? [clusterFolder] : [clusterFolder, spare];
  for (const folder of folders) {
    const path = installLibrary(library, folder);
    if (path !== undefined) return path;
  }
  throw new Error(
    `${folders.join(' and ')} cannot hold it: the folder must allow execution, be readable for ` +
      'the pods, be writable for no other user, and have no space or colon in its path',
  );
}
