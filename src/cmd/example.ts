// `ordinal example`: the manifests and tests that come with the package, wherever npm has put it.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { OrdinalError } from '../core/base/errors.ts';
import { textTable } from '../core/base/pure/text-table.ts';

/** The examples folder, which is next to the bundle's folder. */
const FOLDER = fileURLToPath(new URL('../examples', import.meta.url));
const ENDING = '.yaml';
/** The examples in subfolders that can be used on their own, and so are listed too. */
const NESTED = ['check/redis.yaml'];

/** Prints the named example, or lists all examples. */
export function example(name: string | undefined, folder = FOLDER): void {
  const files = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => entry.name)
    .concat(NESTED.filter((file) => existsSync(join(folder, file))));
  const text = (file: string) => readFileSync(join(folder, file), 'utf8');
  if (name === undefined) {
    process.stdout.write(textTable(files.map((file) => [nameOf(file), firstComment(text(file))])));
    return;
  }
  const wanted = files.find((file) => file === name || nameOf(file) === name);
  if (wanted !== undefined) return void process.stdout.write(text(wanted));
  throw new OrdinalError('ORD_NO_EXAMPLE', `there is no example named ${name}`, {
    action: `the examples are ${files.map(nameOf).join(', ')}`,
  });
}

const nameOf = (file: string) => (file.endsWith(ENDING) ? basename(file, ENDING) : file);

/** The first sentence of an example's header comment, which describes it. */
function firstComment(text: string): string {
  const lines = text
    .replace(/^#!.*\n/, '')
    .replaceAll(/^\/\/ ?/gm, '# ')
    .split('\n');
  const comment = lines.slice(
    0,
    lines.findIndex((line) => !line.startsWith('#')),
  );
  const words = comment.map((line) => line.slice(1).trim()).join(' ');
  return words.replace(/(?<=[^.]{20}[.:;])\s.*/s, '').replace(/[.:;]$/, '');
}
