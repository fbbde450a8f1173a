// Loads the chunks of programs.cjs (see scripts/build-programs.mjs) when they are first imported.
import { openSync, readFileSync, readSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Script } from 'node:vm';
import type { CodeCache } from './code-cache.ts';

/** The number of a chunk, or the name of a module that is not bundled. */
type Target = number | string;
type Place = readonly [offset: number, length: number, line: number];
type Chunk = (
  require: NodeJS.Require,
  url: string,
  load: (target: Target) => unknown,
  importLater: (target: Target) => Promise<unknown>,
) => unknown;

/** Returns the exports of the first chunk. */
export function loadChunks(folder: string, cache: CodeCache): unknown {
  const filename = join(folder, 'programs.cjs');
  // The file stays open, so that a server keeps its own code when the package is upgraded.
  const file = openSync(filename, 'r');
  const places = JSON.parse(readFileSync(join(folder, 'programs.json'), 'utf8')) as Place[];
  const require = createRequire(filename);
  const url = pathToFileURL(filename).href;
  const loaded = new Map<Target, unknown>();
  let bytes = Buffer.allocUnsafe(0);

  const compile = (number: number) => {
    const [offset, length, lineOffset] = places[number] ?? [0, 0, 0];
    if (bytes.length < length) bytes = Buffer.allocUnsafe(length);
    const source = bytes.toString('utf8', 0, readSync(file, bytes, 0, length, offset));
    const script = new Script(source, { filename, lineOffset, cachedData: cache.find(number) });
    cache.add(number, script);
    return script.runInThisContext() as Chunk;
  };
  const importLater = (target: Target) => Promise.resolve(target).then(load);
  const load = (target: Target): unknown => {
    if (!loaded.has(target)) {
      const isChunk = typeof target === 'number';
      loaded.set(
        target,
        isChunk ? compile(target)(require, url, load, importLater) : require(target),
      );
    }
    return loaded.get(target);
  };
  return load(0);
}
