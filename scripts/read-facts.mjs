// Reads the facts about types from src/core/api, as data for the scripts that generate code from
// them.
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');

/** All groups and the later fields, in the form of src/core/api/group-facts.ts. */
export async function readFacts() {
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: ['src/core/api/all-facts.ts'],
    bundle: true,
    write: false,
    format: 'esm',
    // Facts need nothing but each other: the tables that all else needs are not there yet.
    platform: 'neutral',
    logLevel: 'warning',
  });
  const source = Buffer.from(outputFiles[0].contents).toString('base64');
  return await import(`data:text/javascript;base64,${source}`);
}
