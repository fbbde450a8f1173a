// Finds the file and the line at which the user can see the object of a finding.
import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { objectsOf } from '../../../core/client/manifest-objects.ts';
import { readUserFile } from '../../../core/user-files/user-file.ts';
import type { Finding } from '../plan/finding.ts';
import { fieldLocation, type WrittenField } from '../plan/manifest-lines.ts';
import { identityOf } from '../plan/object-names.ts';
import type { SourceLocation, SourceFile } from '../plan/repository/rendered-application.ts';
import type { LintResult } from './lint-sources.ts';
import { OPTIONS_FILE, optionsFileIn } from './options-file-names.ts';
import type { ApplicationFlags } from './resolve-sources.ts';

type Finder = (object: KubernetesObject) => SourceLocation | undefined;

/** The size limit of a manifest file. */
const FILE_MIB_MAX = 64;

/**
 * Returns the location of each finding in report order, in which accepted findings come last. The
 * paths are relative to the root of the git repository, as code scanning services expect.
 */
export function findingLocationsOf(result: LintResult, flags: ApplicationFlags): SourceLocation[] {
  const find = flags.chart === undefined ? inManifests(flags) : inChart(result, flags);
  const findField = fieldFinder(flags);
  const root = repositoryRoot(resolve('.')) ?? '.';
  const rank = ({ accepted }: Finding) => Number(accepted !== undefined);
  return result.findings
    .toSorted((left, right) => rank(left) - rank(right))
    .map(
      ({ object, path }) =>
        (path && findField({ object, path })) ??
        find(object) ?? { file: optionsFileOf(flags), line: 1 },
    )
    .map(({ file, line }) => ({ file: relative(root, file), line }));
}

/** Searches the local files of the current version, which it reads on the first call. */
export function fieldFinder({ filename, kustomize, chart, recursive }: ApplicationFlags) {
  const isDeep = recursive === true || filename === undefined;
  const paths = filename ?? [kustomize ?? (chart && join(chart, 'templates'))];
  let files: SourceFile[] | undefined;
  return (field: WrittenField): SourceLocation | undefined => {
    files ??= paths
      .flatMap((path) => (path === undefined ? [] : filesIn(path, isDeep)))
      .map((path) => ({ path, text: readSource(path) }));
    return fieldLocation(field, files);
  };
}

function repositoryRoot(folder: string): string | undefined {
  if (existsSync(join(folder, '.git'))) return folder;
  return dirname(folder) === folder ? undefined : repositoryRoot(dirname(folder));
}

const optionsFileOf = ({ config }: ApplicationFlags) =>
  config ?? optionsFileIn('.') ?? OPTIONS_FILE;

const isFile = (path: string) => existsSync(path) && statSync(path).isFile();

const readSource = (path: string) =>
  readUserFile({ path, name: path, mibMax: FILE_MIB_MAX, code: 'ORD_MANIFEST' });

const lineOf = (text: string, index: number) =>
  text.slice(0, Math.max(index, 0)).split('\n').length;

const kindPattern = ({ kind }: KubernetesObject) =>
  new RegExp(`^[ \\t{-]*"?kind"?: *["']?${kind.replaceAll(/\W/g, '.')}\\b`, 'gm');

function inChart({ releases = [] }: LintResult, flags: ApplicationFlags): Finder {
  const { chart = '', values = [] } = flags;
  const templates = releases.map((release) => release.templates());
  const definition = join(chart, 'Chart.yaml');
  return (object) => {
    const template = templates.map((one) => one.get(identityOf(object))).find(Boolean);
    if (template && isFile(join(chart, template))) return inTemplate(join(chart, template), object);
    if (isFile(definition)) {
      // The object comes from a dependency, or its template was deleted.
      const subchart = /^charts\/([\w-]+)\//.exec(template ?? '')?.[1];
      const pattern = subchart
        ? new RegExp(`(name|alias)"?: *["']?${subchart}(?![\\w-])`)
        : /^version:/m;
      return {
        file: definition,
        line: lineOf(readSource(definition), readSource(definition).search(pattern)),
      };
    }
    const file = [...values.toReversed(), optionsFileOf(flags), chart].find(isFile) ?? template;
    return file === undefined ? undefined : { file, line: 1 };
  };
}

/**
 * Finds an object's line in a template. The template may have several objects of that kind, so the
 * literal parts of their names are compared.
 */
function inTemplate(file: string, object: KubernetesObject): SourceLocation {
  const text = readSource(file);
  const starts = Array.from(text.matchAll(kindPattern(object)), ({ index }) => index);
  const scores = starts.map((start) => {
    const [, written = ''] = /\bname"?: *((?:\{\{.*?\}\}|[^,}\n])*)/.exec(text.slice(start)) ?? [];
    const literals = written.split(/\{\{.*?\}\}/).map((part) => part.replaceAll(/["'\s]/g, ''));
    return literals.every((part) => nameOf(object).includes(part)) ? literals.join('').length : -1;
  });
  return { file, line: lineOf(text, starts[scores.indexOf(Math.max(...scores))] ?? 0) };
}

function inManifests({ filename, kustomize, previous, recursive }: ApplicationFlags): Finder {
  const isDeep = recursive === true || kustomize !== undefined;
  const [current = [], old = []] = [filename ?? [kustomize], [previous]].map((paths) =>
    paths.flatMap((path) => (path === undefined ? [] : filesIn(path, isDeep))),
  );
  const documents = current.flatMap(documentsIn);
  const oldDocuments = old.flatMap(documentsIn);
  const kustomization = current.find((file) => /kustomization\.ya?ml$/.test(file));
  return (object) => {
    const among = (candidates: typeof documents) => {
      const ofKind = candidates.filter(
        (location) =>
          location.object.kind === object.kind &&
          ['', namespaceOf(object)].includes(namespaceOf(location.object)),
      );
      return (
        ofKind.find((location) => nameOf(location.object) === nameOf(object)) ??
        // kustomize adds prefixes and suffixes.
        ofKind.find(
          (location) => kustomize !== undefined && nameOf(object).includes(nameOf(location.object)),
        )
      );
    };
    const fallback = kustomization ?? current[0];
    const removed = kustomization === undefined ? among(oldDocuments) : undefined;
    return among(documents) ?? removed ?? (fallback ? { file: fallback, line: 1 } : undefined);
  };
}

function filesIn(path: string, isDeep: boolean): string[] {
  if (isFile(path)) return /^\/(dev|proc)\//.test(path) ? [] : [path];
  if (!existsSync(path) || !statSync(path).isDirectory()) return [];
  return readdirSync(path, { recursive: isDeep, encoding: 'utf8' })
    .filter((name) => /\.(ya?ml|json)$/.test(name))
    .map((name) => join(path, name))
    .filter(isFile);
}

function documentsIn(file: string): (SourceLocation & { object: KubernetesObject })[] {
  let firstLine = 1;
  return readSource(file)
    .split(/^---(?=\s|$)/m)
    .flatMap((document) => {
      const start = firstLine;
      firstLine += document.split('\n').length - 1;
      return objectsIn(document).map((object) => {
        const line = start + lineOf(document, document.search(kindPattern(object))) - 1;
        return { file, line, object };
      });
    });
}

/**
 * Parses a document, or returns nothing if it is not a manifest. The folder of a kustomization also
 * contains other files.
 */
function objectsIn(document: string): KubernetesObject[] {
  try {
    return objectsOf(document, '');
  } catch {
    return [];
  }
}
