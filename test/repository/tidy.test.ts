// Enforces docs/contributing/code-rules.md: sizes, names and forbidden constructs.
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import {
  codeOf,
  exportsOf,
  importedNames,
  importsOf,
  sourceFiles,
  type SourceFile,
} from '../support/source-files.ts';

const FILE_LINES_MAX = 500;
const FUNCTION_LINES_MAX = 70;
const LINE_LENGTH_MAX = 100;

/** Files that may be longer, with the reason. */
const longFiles: Readonly<Record<string, string>> = {
  'src/core/base/error-codes.ts': 'it is one table of all error codes, without logic',
};

/** Where programs start: nothing imports them. */
const entryPoints = [
  'bin/ordinal.js',
  'bench/bench.mjs',
  'bench/shared-cluster.mjs',
  'demo/demo.mjs',
  'demo/pod/member.mjs',
  'demo/pod/ready.mjs',
  'demo/pod/sql.mjs',
  'operators/index.ts',
  'scripts/build.mjs',
  'scripts/check-screenshot.mjs',
  'scripts/complete-lockfile.mjs',
  'scripts/generate-fact-tables.mjs',
  'scripts/generate-type-model.mjs',
  'scripts/mutate.mjs',
  'scripts/mutate/bundle-tests.mjs',
  'scripts/prepare.mjs',
  'scripts/screenshots.mjs',
  'scripts/shipped-lockfile.mjs',
  'scripts/sim.mjs',
  'scripts/store-sim.mjs',
  'src/core/api/all-facts.ts',
  'src/core/api/index.ts',
  'src/tools/check/agent/check-agent.ts',
  'src/tools/lint/github/action-program.ts',
  'src/cluster/host/network/host-dialer.ts',
  'src/cluster/host/network/network-process.ts',
  'src/cmd/programs.ts',
  'src/cluster/envtest/etcd-program.ts',
  'src/cluster/host/run-program.ts',
  'src/index.ts',
  'src/core/volume-copy/agent/move-agent.ts',
  'src/cluster/storage/testing/random-writer.ts',
  'src/testing.ts',
  'src/cmd/operator/operator-program.ts',
  'src/tools/dashboard/page/main.tsx',
  'test/databases/cassandra/stand-in.mjs',
  'test/databases/cassandra/vitest.config.ts',
  'test/databases/cassandra/writer.ts',
  'test/databases/cassandra-client.ts',
  'test/databases/mongodb-client.ts',
  'test/check/run.mjs',
  'test/ci/interrupted/careless-suite.ts',
  'test/ci/interrupted/vitest.config.ts',
  'test/check/vitest.config.ts',
  'test/third-party/drivers/vitest.config.ts',
  'test/installs/installed-suite.ts',
  'test/installs/vitest.config.ts',
  'test/third-party/minio/minio-suite.ts',
  'test/third-party/minio/restic-extract-suite.ts',
  'test/third-party/minio/restic-links-suite.ts',
  'test/third-party/minio/restic-nights-suite.ts',
  'test/third-party/minio/restic-suite.ts',
  'test/third-party/minio/vitest.config.ts',
  'test/databases/mongodb/vitest.config.ts',
  'test/databases/move/vitest.config.ts',
  'test/real/outages.mjs',
  'test/real/record-durations.mjs',
  'test/real/run.mjs',
  'test/support/seed-properties.ts',
  'test/support/run-folder/global-setup.ts',
  'test/real/storage/bundle.mjs',
  'test/real/vitest.config.ts',
  'test/exhaustive/exhaustive.mjs',
  'test/fuzz/fuzz.mjs',
  'test/e2e/package/consumers/version-0-2.ts',
  'test/fuzz/main.ts',
  'test/simulation/main.ts',
  'test/support/skips/skipping-suite.ts',
  'test/support/skips/vitest.config.ts',
  'test/tutorial/vitest.config.ts',
  'test/wear/vitest.config.ts',
  'vitest.config.ts',
];

/** Of no use to the product itself, with the reason. */
const forTestsOnly: Readonly<Record<string, string>> = {
  'src/core/base/manual-clock.ts':
    'simulated time is part of what base offers to tests of every module',
};

/** This file has to write down what it forbids. */
const tidy = 'test/repository/tidy.test.ts';

const files = sourceFiles();

function linesWhere(wanted: (line: string, file: SourceFile) => boolean): string[] {
  return files.flatMap((file) =>
    file.lines.flatMap((line, index) => (wanted(line, file) ? [`${file.path}:${index + 1}`] : [])),
  );
}

test(`files have at most ${FILE_LINES_MAX} lines`, () => {
  const long = files.filter(
    ({ lines, path }) => lines.length - 1 > FILE_LINES_MAX && !longFiles[path],
  );
  expect(long.map(({ path, lines }) => `${path}: ${lines.length - 1}`)).toEqual([]);
  const pruned = Object.keys(longFiles).filter((name) => !files.some(({ path }) => path === name));
  expect(pruned, 'exceptions that are not needed any more').toEqual([]);
});

test(`functions have at most ${FUNCTION_LINES_MAX} lines`, () => {
  const long = files.flatMap((file) =>
    functionsOf(file)
      .filter(({ lineCount }) => lineCount > FUNCTION_LINES_MAX)
      .map(({ line, lineCount }) => `${file.path}:${line} has ${lineCount} lines`),
  );
  expect(long).toEqual([]);
});

test(`lines have at most ${LINE_LENGTH_MAX} characters`, () => {
  // The formatter can't break imports and literals.
  const unbreakable = (line: string) =>
    /^(import|export) /.test(line) || line.startsWith("} from '") || /['"`/]/.test(codeOf(line));
  const long = linesWhere((line) => line.length > LINE_LENGTH_MAX && !unbreakable(line));
  expect(long).toEqual([]);
});

test('there are no default exports, no `export *` and no `any`', () => {
  /** The one list of names that two entry points export. */
  const both = "export * from './core/api/index.ts';";
  const banned = /^export default|^export \*|(:|\bas|<|\|) any\b(?! )|<any>|\bany\[\]/;
  const found = linesWhere(
    (line, { path }) =>
      path !== tidy &&
      !path.endsWith('vitest.config.ts') &&
      !(path === 'src/index.ts' && line === both) &&
      banned.test(codeOf(line)),
  );
  expect(found).toEqual([]);
});

test('the rules of the compiler and of the linter are not switched off', () => {
  const directives = /\/[/*] *(@ts-(ignore|nocheck|expect-error)|(eslint|oxlint)-disable)/;
  expect(linesWhere((line, { path }) => path !== tidy && directives.test(line))).toEqual([]);
});

test('no timeout is passed straight to AbortSignal.any, where Node.js 20 may collect it', () => {
  const found = linesWhere((line) => /AbortSignal\.any\(.*AbortSignal\.timeout\(/.test(line));
  expect(found).toEqual([]);
});

test('no test is permanently skipped or marked with .only', () => {
  const focus = /\b(describe|test|it)\.((only|todo)\(|skip\('')/;
  expect(linesWhere((line) => focus.test(codeOf(line)))).toEqual([]);
});

test('file names are in kebab-case, and none is called util, helper, common or misc', () => {
  const kebab =
    /^([a-z0-9-]+\/|\.[a-z]+\/)*[a-z0-9]+(-[a-z0-9]+)*(\.(test|fixture|config))?\.(tsx?|mjs|js)$/;
  const attic = /(^|[/-])(utils?|helpers?|common|misc)([.-/]|$)/;
  const badly = files.filter(({ path }) => !kebab.test(path) || attic.test(path));
  expect(badly.map(({ path }) => path)).toEqual([]);
});

test('every file begins with a comment that says what it is for', () => {
  const silent = files.filter(
    ({ path, lines }) =>
      !path.endsWith('.test.ts') &&
      !path.endsWith('.config.ts') &&
      !/^(\/\/ |\/\*\*? |#!)/.test(lines[0] ?? ''),
  );
  expect(silent.map(({ path }) => path)).toEqual([]);
});

test('every file is a program, a test or needed by one', () => {
  const starts = files.filter(
    ({ path }) => entryPoints.includes(path) || /\.test\.ts$|^examples\//.test(path),
  );
  const alive = reachableFrom(starts);
  expect(files.map(({ path }) => path).filter((path) => !alive.has(path))).toEqual([]);
});

test('source files that only tests use are named as tests or fixtures', () => {
  const product = reachableFrom(files.filter(({ path }) => entryPoints.includes(path)));
  const unused = files.filter(
    ({ path, isTest }) =>
      path.startsWith('src/') && !isTest && !product.has(path) && !forTestsOnly[path],
  );
  expect(unused.map(({ path }) => path)).toEqual([]);
});

test('every export is imported somewhere', () => {
  /** It has the names of another module, which it replaces. */
  const actor = 'src/cluster/storage/testing/model-files.ts';
  const taken = new Map<string, Set<string>>();
  const whole = new Set<string>();
  for (const [target, names] of files.flatMap(importedNames)) {
    if (names === true) whole.add(target);
    else taken.set(target, new Set([...(taken.get(target) ?? []), ...names]));
  }
  const idle = files
    .filter(
      ({ path }) => /^(src|test|scripts|operators)\//.test(path) && !entryPoints.includes(path),
    )
    .filter(({ path }) => !whole.has(path) && path !== actor)
    .flatMap((file) =>
      exportsOf(file)
        .filter((name) => !taken.get(file.path)?.has(name) && !isOwnType(file, name))
        .map((name) => `${file.path}: ${name}`),
    );
  expect(idle).toEqual([]);
});

test('no export of the product is used only by tests', () => {
  const product = files.filter(({ isTest }) => !isTest);
  const imports = product.flatMap(importedNames);
  const whole = new Set(imports.flatMap(([target, names]) => (names === true ? [target] : [])));
  const taken = new Set(
    imports.flatMap(([target, names]) =>
      names === true ? [] : names.map((name) => `${target}: ${name}`),
    ),
  );
  const unused = product
    .filter(({ path }) => /^(src|operators)\//.test(path) && !entryPoints.includes(path))
    .filter(({ path }) => !whole.has(path) && !forTestsOnly[path])
    .flatMap((file) =>
      exportsOf(file)
        .filter((name) => !taken.has(`${file.path}: ${name}`) && !isUsedInFile(file, name))
        .map((name) => `${file.path}: ${name}`),
    );
  expect(unused).toEqual([]);
});

/** True if the code of the file has the name once more than in its declaration. */
function isUsedInFile({ lines }: SourceFile, name: string): boolean {
  const word = new RegExp(`\\b${name}\\b`);
  return lines.filter((line) => word.test(codeOf(line))).length > 1;
}

/** A type that describes what a file exports is exported with it. */
function isOwnType({ lines }: SourceFile, name: string): boolean {
  const word = new RegExp(`\\b${name}\\b`);
  const naming = lines.filter((line) => word.test(codeOf(line)));
  return naming.length > 1 && naming.some((line) => /^export (interface|type) /.test(line));
}

/** The given files and all that they need, directly or not. */
function reachableFrom(starts: readonly SourceFile[]): ReadonlySet<string> {
  const byPath = new Map(files.map((file) => [file.path, file]));
  const found = new Set(starts.map(({ path }) => path));
  const queue = [...starts];
  for (const file of queue) {
    const imported = importsOf(file).map(({ target }) => target ?? '');
    for (const target of [...imported, ...filesNamedBy(file)]) {
      const next = byPath.get(target);
      if (!next || found.has(target)) continue;
      found.add(target);
      queue.push(next);
    }
  }
  return found;
}

/** Files that are started by name: as a program with a relative path, or bundled for a test. */
function filesNamedBy({ path, text }: SourceFile): string[] {
  const folder = path.split('/').slice(0, -1).join('/');
  const neighbours = text.matchAll(/'([a-z0-9./-]+\.(?:ts|mjs))'/g);
  const bundled = text.matchAll(/bundleChild\('([a-z-]+)'\)/g);
  return [
    ...Array.from(neighbours, ([, name = '']) => posix.join(folder, name)),
    ...Array.from(bundled, ([, name]) => `src/cluster/storage/testing/${name}.ts`),
  ];
}

interface FunctionSpan {
  /** First line, from 1. */
  readonly line: number;
  readonly lineCount: number;
}

const CONTROL = /^\s*(\} )?(if|else|for|while|switch|do|try|catch|finally|class|case|default)\b/;
const TEST = /^\s*(describe|test|it)(\.[a-zA-Z]+)*[(<]/;

/**
 * Functions with a block, found by indentation: all files are formatted by oxfmt. Lists of tests
 * are no functions in this sense.
 */
function functionsOf({ lines }: SourceFile): FunctionSpan[] {
  const spans: FunctionSpan[] = [];
  for (const [index, line] of lines.entries()) {
    const code = codeOf(line);
    const opens = /(=>|\)|\)?: [^=]+) \{$/.test(code) && !CONTROL.test(code);
    if (!opens) continue;
    const indent = line.search(/\S/);
    const closes = (other: string) => other.search(/\S/) === indent && other.trim().startsWith('}');
    const length = lines.slice(index + 1).findIndex(closes);
    const first = signatureStart(lines, index, indent);
    const start = TEST.test(lines[first] ?? '') ? index : first; // without a test's table
    const body = lines.slice(index + 1, index + 1 + length);
    if (length < 0 || body.some((other) => TEST.test(other))) continue;
    spans.push({ line: start + 1, lineCount: index - start + length + 2 });
  }
  return spans;
}

/** Parameters over several lines start where the indentation is the same. */
function signatureStart(lines: readonly string[], index: number, indent: number): number {
  let start = index;
  if (/^\s*[)}\]]/.test(lines[start] ?? '')) {
    do start--;
    while (start > 0 && (lines[start] ?? '').search(/\S/) !== indent);
  }
  return start;
}
