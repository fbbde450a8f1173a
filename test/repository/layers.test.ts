// Enforces the rules of layers.ts. ARCHITECTURE.md has the reasons.
import { expect, test } from 'vitest';
import { codeOf, importsOf, sourceFiles, type SourceFile } from '../support/source-files.ts';
import {
  bannedCalls,
  bannedCallsAllowed,
  builtInRules,
  CATALOG_ENTRIES,
  DATABASE_LIST,
  entryModules,
  WITHOUT_DATABASES,
  groups,
  isIn,
  mayImport,
  moduleOf,
  planFiles,
  PLANNER,
  plannerDoor,
  plannerFilesOfExplain,
} from './layers.ts';

const files = sourceFiles();
const source = files.filter(({ path }) => path.startsWith('src/'));
const product = source.filter(({ isTest }) => !isTest);

/** Files whose imports break `allowed`, as `file imports target`. */
function violations(
  from: readonly SourceFile[],
  allowed: (file: string, target: string) => boolean,
): string[] {
  return from.flatMap((file) =>
    importsOf(file).flatMap(({ target }) =>
      target === undefined || allowed(file.path, target) ? [] : [`${file.path} imports ${target}`],
    ),
  );
}

function mayUse(file: string, target: string): boolean {
  const folder = moduleOf(file) ?? '';
  if (entryModules.includes(folder) || !target.startsWith('src/')) return true;
  return moduleOf(target) === folder || isIn(target, mayImport[folder] ?? []);
}

test('every file is in a module that has an import rule', () => {
  expect(source.map(({ path }) => path).filter((path) => !moduleOf(path))).toEqual([]);
});

test('modules import only what their rules allow', () => {
  expect(violations(product, mayUse)).toEqual([]);
});

const inPlanner = (names: readonly string[]) => names.map((name) => `src/${PLANNER}/${name}.ts`);

test('the tools and commands reach the planner through its front door', () => {
  const outside = product.filter(({ path }) => isIn(path, ['tools', 'cmd']));
  const door = inPlanner(plannerDoor);
  const usesDoor = (file: string, target: string) =>
    isIn(file, ['tools/explain']) || !isIn(target, [PLANNER]) || door.includes(target);
  expect(violations(outside, usesDoor)).toEqual([]);
  const forwarding = product.filter(
    ({ path, lines }) =>
      door.includes(path) && lines.some((line) => /^export (type )?\{/.test(line)),
  );
  expect(forwarding.map(({ path }) => path)).toEqual([]);
});

test('tools/explain imports exactly the listed files of the planner, besides its front door', () => {
  const imported = product
    .filter(({ path }) => isIn(path, ['tools/explain']))
    .flatMap((file) => importsOf(file).flatMap(({ target }) => target ?? []))
    .filter((target) => isIn(target, [PLANNER]) && !inPlanner(plannerDoor).includes(target));
  expect(new Set(imported)).toEqual(
    new Set(inPlanner(Object.values(plannerFilesOfExplain).flat())),
  );
});

test('each folder of src imports only the folders before it', () => {
  const rank = (path: string) => groups.findIndex((group) => isIn(path, [group]));
  const grouped = product.filter(({ path }) => !isIn(path, entryModules));
  expect(violations(grouped, (file, target) => rank(target) <= rank(file))).toEqual([]);
});

test('only their list imports the folders of single databases', () => {
  const homeOf = (path: string) => /^src\/tools\/databases\/([^/]+)\//.exec(path)?.[1];
  const usesList = (file: string, target: string) =>
    [undefined, homeOf(file)].includes(homeOf(target)) || file === DATABASE_LIST;
  expect(violations(product, usesList)).toEqual([]);
});

test('backups, moves and stops import the entry of no database', () => {
  const commands = product.filter(({ path }) => isIn(path, WITHOUT_DATABASES));
  expect(violations(commands, (_, target) => !isIn(target, CATALOG_ENTRIES))).toEqual([]);
});

test('no folder of the backup module has more than 25 source files', () => {
  const folders = product
    .filter(({ path }) => isIn(path, ['tools/backup']))
    .map(({ path }) => path.slice(0, path.lastIndexOf('/')));
  const sizeOf = (folder: string) => folders.filter((other) => other === folder).length;
  expect([...new Set(folders)].filter((folder) => sizeOf(folder) > 25)).toEqual([]);
});

test('no module imports an entry point or a file outside src', () => {
  const inside = (file: string, target: string) =>
    isIn(file, entryModules) ||
    (target === 'package.json' && isIn(file, ['core/base', 'operator/scaffold'])) ||
    (target.startsWith('src/') && !isIn(target, entryModules));
  expect(violations(source, inside)).toEqual([]);
});

test('operators import the built package only', () => {
  const operators = files.filter(({ path, isTest }) => path.startsWith('operators/') && !isTest);
  const folderOf = (path: string) => path.split('/').slice(0, -1).slice(0, 2).join('/');
  expect(violations(operators, (file, target) => target.startsWith(`${folderOf(file)}/`))).toEqual(
    [],
  );
});

test('controllers never import each other', () => {
  const folder = (path: string) => path.split('/').slice(0, 4).join('/');
  const controllers = product.filter(({ path }) => path.startsWith('src/cluster/controllers/'));
  const apart = (file: string, target: string) =>
    !target.startsWith('src/cluster/controllers/') || folder(file) === folder(target);
  expect(violations(controllers, apart)).toEqual([]);
});

test('plan modules import only other plan modules, core/api and core/base/pure', () => {
  const plans = product.filter(({ path }) => planFiles.test(path));
  const pure = (_file: string, target: string) =>
    planFiles.test(target) || isIn(target, ['core/api', 'core/base/pure']);
  expect(violations(plans, pure)).toEqual([]);
});

test('plans and api are synchronous and import no built-in modules', () => {
  const pure = product.filter(
    ({ path }) => planFiles.test(path) || path.startsWith('src/core/api/'),
  );
  const asynchronous = pure.flatMap((file) =>
    file.lines
      .filter((line) => /\basync\b|\bawait\b|\bPromise\b/.test(codeOf(line)))
      .map((line) => `${file.path}: ${line.trim()}`),
  );
  const builtIns = pure.flatMap((file) =>
    importsOf(file)
      .filter(({ specifier }) => specifier.startsWith('node:') && specifier !== 'node:crypto')
      .map(({ specifier }) => `${file.path} imports ${specifier}`),
  );
  expect([...asynchronous, ...builtIns]).toEqual([]);
});

test('examples and the demo use only what the package exports', () => {
  const outside = files.filter(({ path }) => /^(examples|operators|demo|bench)\//.test(path));
  const own = (file: string, target: string) =>
    target.split('/')[0] === file.split('/')[0] || /^dist\/(index|testing)\.js$/.test(target);
  expect(violations(outside, own)).toEqual([]);
});

test.each(builtInRules)('$modules are imported only in their folders', ({ modules, folders }) => {
  const strangers = product.filter(({ path }) => !isIn(path, folders));
  const found = strangers.flatMap((file) =>
    importsOf(file)
      .filter(({ specifier, typeOnly }) => modules.includes(specifier) && !typeOnly)
      .map(({ specifier }) => `${file.path} imports ${specifier}`),
  );
  expect(found).toEqual([]);
});

test.each(bannedCalls)('$what is used only in the folders that provide it', ({ pattern }) => {
  const strangers = product.filter(({ path }) => !isIn(path, bannedCallsAllowed));
  const found = strangers.flatMap((file) =>
    file.lines
      .map((line, index) => ({ code: codeOf(line), where: `${file.path}:${index + 1}` }))
      .filter(({ code }) => pattern.test(code))
      .map(({ where }) => where),
  );
  expect(found).toEqual([]);
});

test('imports form no cycles, including those of types and of test support', () => {
  const byPath = new Map(source.map((file) => [file.path, file]));
  const done = new Set<string>();
  /** The circle that is found first when following imports from a file. */
  const circleFrom = (path: string, above: readonly string[]): readonly string[] => {
    if (above.includes(path)) return [...above.slice(above.indexOf(path)), path];
    const file = byPath.get(path);
    if (!file || done.has(path)) return [];
    for (const { target = '' } of importsOf(file)) {
      const circle = circleFrom(target, [...above, path]);
      if (circle.length > 0) return circle;
    }
    done.add(path);
    return [];
  };
  expect(source.map(({ path }) => circleFrom(path, [])).find(({ length }) => length > 0)).toBe(
    undefined,
  );
});
