// What the project promises around its source: dependencies, documents, nothing of one machine.
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import {
  at,
  importsOf,
  packageOf,
  projectFiles,
  root,
  sourceFiles,
} from '../support/source-files.ts';

/** Packages that the shipped program needs; each has its line in the decision record. */
const libraries = [
  '@aws-sdk/credential-provider-ini',
  '@aws-sdk/credential-provider-web-identity',
  '@exodus/bytes',
  '@smithy/core',
  '@smithy/signature-v4',
  'age-encryption',
  'commander',
  'dns-packet',
  'fast-json-patch',
  'ignore',
  'node-sqlite3-wasm',
  're2js',
  'semver',
  'undici',
  'ws',
  'yaml',
  'zstddec',
];
const decisionRecord = 'docs/decisions/0007-runtime-dependencies.md';

interface Manifest {
  readonly bin: Record<string, string>;
  readonly bundleDependencies: readonly string[];
  readonly dependencies: Record<string, string>;
  readonly devDependencies: Record<string, string>;
  readonly scripts: Record<string, string>;
}

const manifest = JSON.parse(readFileSync(at('package.json'), 'utf8')) as Manifest;
const files = projectFiles();
const sources = sourceFiles();
const documents = files.filter((path) => path.endsWith('.md'));

test('the program imports exactly the allowed libraries, and the decision record mentions each of them', () => {
  // The page and the agent of `check` have libraries of their own.
  const notProgram = /^src\/tools\/(dashboard\/page|check\/agent)\//;
  const imported = sources
    .filter(({ path, isTest }) => path.startsWith('src/') && !isTest && !notProgram.test(path))
    .flatMap(importsOf)
    .filter(({ specifier, typeOnly }) => !typeOnly && !/^(\.|node:)/.test(specifier))
    .map(({ specifier }) => packageOf(specifier));
  expect([...new Set(imported)].toSorted()).toEqual(libraries);
  const record = readFileSync(at(decisionRecord), 'utf8');
  expect(libraries.filter((name) => !record.includes(`\`${name}\``))).toEqual([]);
});

test('users install only the libraries that are not in the bundles', () => {
  expect(Object.keys(manifest.dependencies)).toEqual(['node-sqlite3-wasm', 'undici']);
  expect(manifest.bundleDependencies).toEqual(Object.keys(manifest.dependencies));
});

test('versions of dependencies are exact', () => {
  const all = Object.entries({ ...manifest.dependencies, ...manifest.devDependencies });
  expect(all.filter(([, version]) => !/^\d+\.\d+\.\d+(-[a-z]+\.\d+)?$/.test(version))).toEqual([]);
});

test('every dependency is used, and everything used is a dependency', () => {
  const own = [...Object.keys(manifest.dependencies), ...Object.keys(manifest.devDependencies)];
  const imported = new Set<string>();
  for (const file of sources) {
    for (const { specifier } of importsOf(file)) {
      const outside = !/^(\.|node:|ordinalset(\/|$))/.test(specifier);
      if (outside) imported.add(packageOf(specifier));
    }
  }
  expect([...imported].filter((name) => !own.includes(name))).toEqual([]);
  expect(own.filter((name) => !imported.has(name) && !isTool(name))).toEqual([]);
});

/** Used without an import: by name in a script, or as the types of another package. */
function isTool(name: string): boolean {
  if (name.startsWith('@types/') || name === 'oxlint-tsgolint') return true;
  const scripts = Object.values(manifest.scripts).join('\n');
  const command = name === 'typescript' ? 'tsc' : name;
  if (new RegExp(`\\b${command}\\b`).test(scripts)) return true;
  return sources.some(
    ({ text }) => text.includes(`node_modules/${name}`) || text.includes(`'${name}'`),
  );
}

/** The anchors that GitHub gives to the headings of a document. */
function anchorsOf(path: string): string[] {
  const headings = [...readFileSync(at(path), 'utf8').matchAll(/^#+ (.*)$/gm)];
  return headings.map(([, title = '']) =>
    title
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );
}

function leadsSomewhere(from: string, link: string): boolean {
  const [file = '', anchor] = link.split('#');
  const target = file === '' ? from : posix.join(posix.dirname(from), file);
  if (!existsSync(at(target))) return false;
  return anchor === undefined || !target.endsWith('.md') || anchorsOf(target).includes(anchor);
}

test('relative links in documents lead to files and headings that exist', () => {
  const broken = documents.flatMap((path) =>
    [...readFileSync(at(path), 'utf8').matchAll(/\]\(([^)\s]+)\)/g)]
      .map(([, link = '']) => link)
      .filter((link) => !/^https?:/.test(link) && !leadsSomewhere(path, link))
      .map((link) => `${path}: ${link}`),
  );
  expect(broken).toEqual([]);
});

test('each page is linked from the index of the manual, or from that for contributors', () => {
  const index = readFileSync(at('docs/README.md'), 'utf8');
  const contributing = readFileSync(at('docs/contributing/README.md'), 'utf8');
  const isLinked = (path: string) =>
    path.startsWith('docs/contributing/')
      ? contributing.includes(`(${posix.relative('docs/contributing', path)})`)
      : index.includes(`(${path.slice('docs/'.length)})`);
  const pages = documents.filter((path) =>
    /^docs\/(?!decisions|README|contributing\/README)/.test(path),
  );
  expect(pages.filter((path) => !isLinked(path))).toEqual([]);
});

test('documents name only scripts that exist', () => {
  const unknown = documents.flatMap((path) =>
    [...readFileSync(at(path), 'utf8').matchAll(/\bnpm run (?:--silent )?([a-z:]+)/g)]
      .map(([, name = '']) => name)
      .filter((name) => !(name in manifest.scripts))
      .map((name) => `${path}: ${name}`),
  );
  expect(unknown).toEqual([]);
});

test('no committed file contains a machine-specific path or a registry address', () => {
  const places = [root, homedir()].filter((path) => path.split('/').length > 2);
  const elsewhere =
    /\b(npm\.pkg|npmjs|jfrog|artifactory|verdaccio|nexus)\.|google-cloud-sdk\/|\/work\/shared/;
  const allowed = ['test/repository/project.test.ts'];
  const texts = files.filter((path) => !allowed.includes(path));
  const found = texts.filter((path) => {
    const text = readFileSync(at(path), 'utf8');
    return elsewhere.test(text) || places.some((place) => text.includes(place));
  });
  expect(found).toEqual([]);
  expect(readFileSync(at('package-lock.json'), 'utf8')).not.toContain('"resolved"');
});
