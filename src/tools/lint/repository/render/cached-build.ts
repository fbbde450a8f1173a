// Keeps the last build of a large folder in the user's cache, because most changes leave it alone.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { digestOf, textAt } from '../fields.ts';
import type { Revision } from '../revision.ts';
import { cacheFolder, keepInCache } from '../workspace.ts';

interface Build {
  readonly folder: string;
  /** A digest of all files that the program gets. */
  readonly key: string;
  /** The program's version. Without it, nothing is cached. */
  readonly version: Promise<string | undefined>;
  readonly run: () => Promise<string>;
}

export async function cachedBuild(build: Build, { workspace, remotes }: Revision): Promise<string> {
  // One file for each folder, so the cache does not grow with the commits.
  const name = digestOf(`${remotes[0] ?? workspace.root} ${build.folder}`);
  const file = join(cacheFolder('builds', workspace), name);
  const kept = contentOf(file);
  const [key, digest, text] = ['key', 'digest', 'text'].map((field) => textAt(kept, field));
  const digestWithVersion = async (output: string) => digestOf(`${await build.version}${output}`);
  if (key === build.key && text && digest === (await digestWithVersion(text))) return text;
  const output = await build.run();
  const entry = { key: build.key, digest: await digestWithVersion(output), text: output };
  if (await build.version) keepInCache(file, JSON.stringify(entry));
  return output;
}

function contentOf(file: string): unknown {
  try {
    return JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    return undefined;
  }
}
