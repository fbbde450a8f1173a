// Finds the file and the line at which the user can see the object of a finding.
import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { readUserFile } from '../../../core/user-files/user-file.ts';
import type { Finding } from '../plan/finding.ts';
import {
  objectLocation,
  writtenObjectsIn,
  type WrittenObject,
  fieldLocation,
  type WrittenField,
} from '../plan/manifest-lines.ts';
import { identityOf } from '../plan/object-names.ts';
import type { SourceLocation } from '../plan/repository/rendered-application.ts';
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
  let written: WrittenObject[] | undefined;
  return (field: WrittenField): SourceLocation | undefined => {
    written ??= paths
      .flatMap((path) => (path === undefined ? [] : filesIn(path, isDeep)))
      .flatMap(writtenIn);
    return fieldLocation(field, written);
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

const writtenIn = (path: string) => writtenObjectsIn({ path, text: readSource(path) });

function inChart({ releases = [] }: LintResult, flags: ApplicationFlags): Finder {
  const { chart = '', values = [] } = flags;
  const templates = releases.map((release) => release.templates());
  const definition = join(chart, 'Chart.yaml');
  return (object) => {
    const template = templates.map((one) => one.get(identityOf(object))).find(Boolean);
    const own = join(chart, template ?? '');
    if (template && isFile(own))
      return objectLocation(object, writtenIn(own)) ?? { file: own, line: 1 };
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

function inManifests({ filename, kustomize, previous, recursive }: ApplicationFlags): Finder {
  const isDeep = recursive === true || kustomize !== undefined;
  const [current = [], old = []] = [filename ?? [kustomize], [previous]].map((paths) =>
    paths.flatMap((path) => (path === undefined ? [] : filesIn(path, isDeep))),
  );
  const documents = current.flatMap(writtenIn);
  const oldDocuments = old.flatMap(writtenIn);
  const kustomization = current.find((file) => /kustomization\.ya?ml$/.test(file));
  return (object) => {
    // Only kustomize changes names.
    const isMeant = ({ name }: WrittenObject) => kustomize !== undefined || name === nameOf(object);
    const among = (written: WrittenObject[]) => objectLocation(object, written.filter(isMeant));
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
