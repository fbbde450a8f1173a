// Collects the runtime files of an npm project: its program and its dependencies.
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { decodeText } from '../../core/api/meta/text-encoding.ts';
import { OrdinalError } from '../../core/base/errors.ts';

interface Manifest {
  readonly version?: string;
  readonly files?: readonly string[];
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

const HOME = '/app';

/** `program` is the main file. Its whole folder is included. */
export function projectFiles(program: string) {
  const main = realpathSync(program);
  const project = foldersAbove(main).find((folder) => existsSync(join(folder, 'package.json')));
  if (project === undefined)
    throw new OrdinalError(
      'ORD_IMAGE',
      `no package.json was found in any parent directory of ${main}`,
    );
  const inImage = (path: string) => join(HOME, relative(project, path));
  const own = [join(project, 'package.json'), ...contentOf(dirname(main))];
  return {
    files: {
      ...Object.fromEntries(own.map((path) => [inImage(path), path])),
      ...dependencyFiles(project),
    },
    main: inImage(main),
    version: manifestOf(project).version,
  };
}

/** Hoists each package to the top, unless another package of that name would shadow it there. */
function dependencyFiles(project: string): Record<string, string> {
  const placed = new Map([[HOME, project]]);
  for (const [place, folder] of placed) {
    const { dependencies = {}, optionalDependencies = {} } = manifestOf(folder);
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
      const found = placesOf(name, folder).find((path) => existsSync(path));
      if (found === undefined && name in optionalDependencies) continue;
      if (found === undefined) {
        throw new OrdinalError('ORD_IMAGE', `${name} is not installed`, { action: 'npm install' });
      }
      const real = realpathSync(found);
      const nearest = placesOf(name, place).find((path) => placed.has(path));
      if (nearest === undefined) placed.set(join(HOME, 'node_modules', name), real);
      else if (placed.get(nearest) !== real) placed.set(join(place, 'node_modules', name), real);
    }
  }
  placed.delete(HOME);
  const files = [...placed].flatMap(([place, folder]) =>
    shipped(folder).map((path) => [join(place, relative(folder, path)), path] as const),
  );
  return Object.fromEntries(files);
}

/** The published files of a linked package, instead of its whole checkout. */
function shipped(folder: string): string[] {
  const { files } = manifestOf(folder);
  const tops = files?.map((pattern) => pattern.replace(/^\.?\//, '').split('/')[0] ?? '');
  if (folder.includes('/node_modules/') || !tops || tops.some((top) => top.includes('*'))) {
    return contentOf(folder);
  }
  return contentOf(folder).filter((path) =>
    ['package.json', ...tops].includes(relative(folder, path)),
  );
}

/**
 * Lists a folder's entries. Hidden files are skipped, because they contain secrets more often than
 * code.
 */
function contentOf(folder: string): string[] {
  return readdirSync(folder)
    .filter((name) => name !== 'node_modules' && !name.startsWith('.') && !name.endsWith('.tar'))
    .map((name) => join(folder, name));
}

function placesOf(name: string, folder: string): string[] {
  return [folder, ...foldersAbove(folder)].map((parent) => join(parent, 'node_modules', name));
}

function foldersAbove(path: string): string[] {
  const above = dirname(path);
  return above === path ? [] : [above, ...foldersAbove(above)];
}

function manifestOf(folder: string): Manifest {
  return JSON.parse(decodeText(readFileSync(join(folder, 'package.json')))) as Manifest;
}
