// The version in image tags and package names of the manual and the examples. It comes from
// package.json, and `npm run docs` writes it.
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { VERSION } from '../../src/core/base/version.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const TAG = /\b(ordinal:|ordinal-cluster:|ordinalset-|ordinalset": ")\d+\.\d+\.\d+/g;
const read = (path: string) => readFileSync(ROOT + path, 'utf8');

const tagged = ['docs', 'examples']
  .flatMap((folder) =>
    readdirSync(ROOT + folder, { recursive: true, encoding: 'utf8' }).map(
      (path) => `${folder}/${path}`,
    ),
  )
  // cli.test.ts writes cli.md.
  .filter((path) => /\.(md|ya?ml|json)$/.test(path) && !/node_modules|\/cli\.md$/.test(path))
  .filter((path) => read(path).match(TAG));

test.each(tagged)('%s names the version of the package', async (path) => {
  await expect(read(path).replaceAll(TAG, `$1${VERSION}`)).toMatchFileSnapshot(ROOT + path);
});
