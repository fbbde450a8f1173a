// The generators of an ApplicationSet: each produces a list of parameters for its template.
import { posix } from 'node:path';
import { isJsonObject, type Json, type JsonObject } from '../../../../core/api/meta/object.ts';
import { matchesGlob } from '../../../../core/base/pure/globs.ts';
import { buildError, inputError } from '../../render/application-source.ts';
import type { RenderScope } from '../application.ts';
import {
  jsonValueAt,
  jsonText,
  listAt,
  mappingAt,
  mappingsAt,
  mergeHelmValues,
  textAt,
  textsAt,
} from '../fields.ts';
import { isWithin, pathFrom, type FileTree } from '../git/file-tree.ts';
import { documentsIn } from '../manifest-index.ts';
import { branchOf } from '../revision.ts';
import { dataOf } from '../unknown-values.ts';
import type { FillTemplates } from './argo-templates.ts';

export interface GeneratedParameters {
  /** Without `goTemplate` they are not nested, and have names such as `cluster.address`. */
  readonly parameters: JsonObject;
  /** The files from which the parameters were read. */
  readonly files: readonly string[];
}

export interface GeneratorContext {
  readonly scope: RenderScope;
  readonly fill: FillTemplates;
  readonly isGoTemplate: boolean;
  /** Collects the reasons why Argo CD may generate other applications than these. */
  readonly gaps: Set<string>;
  /** Collects the branches of this repository that the generators follow. */
  readonly branches: Set<string>;
  /** Called if a cluster is assumed, because the repository has none that matches. */
  readonly onAssumedCluster: () => void;
  /** In the second generator of a matrix, the parameters of the first. */
  readonly outer?: JsonObject;
}

type Generator = (fields: JsonObject, context: GeneratorContext) => Promise<GeneratedParameters[]>;

/** The maximum number of generated Applications, which is far more than one Argo CD can manage. */
const APPLICATIONS_MAX = 20_000;

const GENERATORS: Readonly<Record<string, Generator>> = { list, git, matrix, merge, clusters };

export const nameOfGenerator = (generator: JsonObject) =>
  Object.keys(generator).find((key) => key !== 'selector') ?? '';

export async function runGenerator(generator: JsonObject, context: GeneratorContext) {
  const name = nameOfGenerator(generator);
  const run = Object.hasOwn(GENERATORS, name) ? GENERATORS[name] : undefined;
  if (!run) throw inputError(`only Argo CD knows what its generator ${name} generates`);
  const fields = mappingAt(generator, name);
  const generated = await run(fields, context);
  // Argo CD 3.4 fills `values` from the generator's own parameters, and older versions from the
  // outer generator's. Both are provided here.
  const values =
    Object.keys(mappingAt(fields, 'values')).length > 0 &&
    (await context.fill(
      { values: mappingAt(fields, 'values') },
      generated.map((entry) => mergeHelmValues(entry.parameters, context.outer ?? {})),
    ));
  return generated
    .map((entry, index) => {
      const own = values && asParameters(mappingAt(values[index]), context);
      return { ...entry, parameters: { ...entry.parameters, ...own } };
    })
    .filter(({ parameters }) => selects(generator['selector'], flattened(parameters)));
}

/**
 * Evaluates a generator's selector. Unlike in Kubernetes, its values need not be valid label
 * values.
 */
function selects(selector: Json | undefined, labels: Record<string, string>): boolean {
  const isMet = (expression: JsonObject) => {
    const value = jsonValueAt(labels, textAt(expression, 'key') ?? '');
    const isListed = listAt(expression, 'values').some(
      (listed) => (textAt(listed) ?? '') === value,
    );
    const exists = value !== undefined;
    const results = { In: isListed, NotIn: !isListed, Exists: exists, DoesNotExist: !exists };
    const operator = textAt(expression, 'operator') ?? '';
    const result = jsonValueAt(results, operator);
    if (result === undefined)
      throw buildError(`its selector has the unknown operator "${operator}"`);
    return result;
  };
  const equalities = Object.entries(mappingAt(selector, 'matchLabels')).map(([key, value]) => ({
    key,
    operator: 'In',
    values: [value],
  }));
  return [...equalities, ...mappingsAt(selector, 'matchExpressions')].every(isMet);
}

function flattened(value: Json, prefix = ''): Record<string, string> {
  if (typeof value !== 'object' || value === null) return { [prefix]: printed(value) };
  const inner = Object.entries(value).map(([name, one]) =>
    flattened(one, prefix ? `${prefix}.${name}` : name),
  );
  return Object.fromEntries(inner.flatMap((entry) => Object.entries(entry)));
}

/**
 * Formats a value as Go prints it. Go reads every number in a file as a float, so a million is
 * `1e+06`.
 */
function printed(value: Exclude<Json, object>): string {
  if (value === null) return '<nil>';
  if (typeof value === 'string' || typeof value === 'boolean') return String(value);
  const number = Number(value);
  const isPlain = number === 0 || (Math.abs(number) >= 1e-4 && Math.abs(number) < 1e6);
  return isPlain ? String(number) : number.toExponential().replace(/(?<=e[+-])\d$/, '0$&');
}

const asParameters = (value: JsonObject, { isGoTemplate }: GeneratorContext) =>
  isGoTemplate ? value : flattened(value);

function list(fields: JsonObject, context: GeneratorContext): Promise<GeneratedParameters[]> {
  const written = documentsIn(textAt(fields, 'elementsYaml') ?? '', 'elementsYaml').flat();
  const elements = mappingsAt(fields, 'elements').map((element) => {
    const { values: _, ...rest } = element;
    const [name] =
      [rest, mappingAt(element, 'values')]
        .flatMap((object) => Object.entries(object))
        .find(([, value]) => typeof value !== 'string') ?? [];
    if (context.isGoTemplate || name === undefined) return asParameters(element, context);
    throw buildError(`${name} in its list is no string, which Argo CD refuses without goTemplate`);
  });
  const all = [...elements, ...written.filter(isJsonObject)];
  return Promise.resolve(all.map((parameters) => ({ parameters, files: [] })));
}

const normalized = (name: string) =>
  name
    .toLowerCase()
    .replaceAll(/[^a-z\d.-]/g, '-')
    .replaceAll(/^[-.]+|[-.]+$/g, '');

/** As `git ls-files` matches: a folder stands for its files. */
function matchesFile(path: string, given: string): boolean {
  const pattern = pathFrom('.', given);
  const dialect = { crossesFolders: true, hasAlternatives: false };
  return isWithin(path, pattern) || matchesGlob(path, pattern, dialect);
}

/** Each part of the pattern matches one level. */
const matchesFolder = (path: string, pattern: string) =>
  matchesGlob(path, pattern.replaceAll(/\*+/g, '*'), { hasAlternatives: false });

/** A file has one mapping of parameters, or a list of them. */
function mappingsIn(file: string, tree: FileTree): JsonObject[] {
  const all = [
    documentsIn(tree.text(file), file).find((document) => document !== null) ?? {},
  ].flat();
  if (all.every((item) => item === null || isJsonObject(item)))
    return all.map((item) => mappingAt(item));
  throw buildError(`${file} has neither a mapping of parameters nor a list of them`);
}

async function git(fields: JsonObject, context: GeneratorContext) {
  const { scope, isGoTemplate } = context;
  const entries = [...mappingsAt(fields, 'directories'), ...mappingsAt(fields, 'files')];
  const patterns = (isExcluded: boolean) =>
    entries
      .filter((object) => (object['exclude'] === true) === isExcluded)
      .map((object) => textAt(object, 'path') ?? '');
  const ofFiles = mappingsAt(fields, 'directories').length === 0;
  const selected = (tree: FileTree) => {
    const matches = ofFiles ? matchesFile : matchesFolder;
    return (ofFiles ? [...tree.entries.keys()].sort() : foldersOf(tree, '.'))
      .filter((path) => patterns(false).some((pattern) => matches(path, pattern)))
      .filter((path) => !patterns(true).some((pattern) => matches(path, pattern)));
  };
  const fixed = (patterns(false)[0] ?? '').replace(/(^|\/)[^/]*[*?[{].*$/, '');
  const path = selected(scope.tree)[0] ?? (fixed || '.');
  const place = { url: textAt(fields, 'repoURL'), revision: textAt(fields, 'revision'), path };
  if (scope.isHere(place)) context.branches.add(branchOf(place));
  const tree = await scope.treeOf(place);
  const prefix = textAt(fields, 'pathParamPrefix');
  return selected(tree).flatMap((found): GeneratedParameters[] => {
    const own = pathParameters(
      ofFiles ? posix.dirname(found) : found,
      ofFiles ? found : undefined,
      isGoTemplate,
    );
    return (ofFiles ? mappingsIn(found, tree) : [{}]).map((content) => ({
      parameters: {
        ...asParameters(content, context),
        ...asParameters(prefix === undefined ? own : { [prefix]: own }, context),
      },
      files: ofFiles && tree === scope.tree ? [found] : [],
    }));
  });
}

const foldersOf = (tree: FileTree, folder: string): string[] =>
  tree
    .list(folder)
    .filter((path) => !tree.entries.has(path) && !posix.basename(path).startsWith('.'))
    .flatMap((path) => [path, ...foldersOf(tree, path)]);

function pathParameters(
  folder: string,
  file: string | undefined,
  isGoTemplate: boolean,
): JsonObject {
  const basename = posix.basename(folder);
  const filename = file && posix.basename(file);
  const names = {
    basename,
    basenameNormalized: normalized(basename),
    ...(filename !== undefined && { filename, filenameNormalized: normalized(filename) }),
  };
  const segments = folder.split('/');
  if (isGoTemplate) return { path: { path: folder, segments, ...names } };
  const numbered = Object.fromEntries(segments.map((name, index) => [`path[${index}]`, name]));
  return { path: folder, ...flattened(names, 'path'), ...numbered };
}

/**
 * Throws for a problem that Argo CD rejects. It does not throw if anything is unknown, because the
 * repository's clusters may then belong to several Argo CD instances.
 */
function refuse(problem: string, { gaps }: GeneratorContext): void {
  if (gaps.size === 0) throw buildError(`${problem}, which Argo CD refuses`);
}

async function matrix(fields: JsonObject, context: GeneratorContext) {
  const [first, second, ...others] = mappingsAt(fields, 'generators');
  if (!first || !second || others.length > 0) {
    throw buildError('its matrix must have exactly two generators');
  }
  const combined: GeneratedParameters[] = [];
  const outer = await runGenerator(first, context);
  // The second generator may use the parameters of the first. Its `values` are filled with its own
  // parameters.
  const name = nameOfGenerator(second);
  const { values = {}, ...rest } = mappingAt(second, name);
  const filled = await context.fill(
    rest,
    outer.map((entry) => entry.parameters),
  );
  for (const [index, left] of outer.entries()) {
    const inner = await runGenerator(
      { ...second, [name]: { ...mappingAt(filled[index]), values } },
      { ...context, outer: left.parameters },
    );
    for (const right of inner) {
      const conflict = Object.keys(context.isGoTemplate ? {} : right.parameters).find(
        (key) =>
          Object.hasOwn(left.parameters, key) &&
          textAt(left.parameters, key) !== textAt(right.parameters, key),
      );
      if (conflict)
        refuse(`the generators of its matrix have different values for ${conflict}`, context);
      const both = mergeHelmValues(right.parameters, left.parameters);
      combined.push({
        parameters: asParameters(both, context),
        files: [...left.files, ...right.files],
      });
    }
    if (combined.length > APPLICATIONS_MAX)
      throw inputError(`it generates more than ${APPLICATIONS_MAX} applications`);
  }
  return combined;
}

async function merge(fields: JsonObject, context: GeneratorContext) {
  const keys = textsAt(fields, 'mergeKeys');
  const generators = mappingsAt(fields, 'generators');
  if (keys.length === 0 || generators.length < 2) {
    throw buildError('its merge generator must have mergeKeys and at least two generators');
  }
  // With `goTemplate` the parameters are nested, so a merge key such as `path.basename` matches
  // nothing.
  const keyOf = ({ parameters }: GeneratedParameters) =>
    jsonText(keys.map((key) => jsonValueAt(parameters, key)));
  const lists = await Promise.all(generators.map((object) => runGenerator(object, context)));
  if (lists.some((all) => new Set(all.map(keyOf)).size < all.length)) {
    refuse(`its mergeKeys ${keys.join(', ')} have the same values in several elements`, context);
  }
  const [base = [], ...others] = lists;
  return base.map((entry) => {
    const all = [entry, ...others.flat().filter((other) => keyOf(other) === keyOf(entry))];
    return {
      parameters: mergeHelmValues(...all.map(({ parameters }) => parameters)),
      files: all.flatMap(({ files }) => files),
    };
  });
}

/** The clusters whose Secrets are in the repository, and the one on which Argo CD runs. */
function clusters(fields: JsonObject, context: GeneratorContext) {
  const { scope, gaps } = context;
  gaps.add('only Argo CD knows all clusters for which it generates applications');
  const listed = scope.index
    .objectsOfKind('Secret')
    .filter(([, one]) => one.metadata.labels?.['argocd.argoproj.io/secret-type'] === 'cluster')
    .map(([file, one]) => {
      const { name = '', server = '' } = Object.fromEntries(dataOf(one));
      return { name, server, metadata: mappingAt(one, 'metadata'), files: [file] };
    })
    .filter(({ metadata }) =>
      selects(fields['selector'], flattened(jsonValueAt(metadata, 'labels') ?? {})),
    );
  if (listed.length === 0) context.onAssumedCluster();
  const own = {
    name: 'in-cluster',
    server: 'https://kubernetes.default.svc',
    metadata: {},
    files: [],
  };
  return Promise.resolve(
    (listed.length > 0 ? listed : [own]).map(({ files, metadata, ...cluster }) => ({
      parameters: asParameters(
        {
          ...cluster,
          nameNormalized: normalized(cluster.name),
          metadata: { labels: {}, annotations: {}, ...metadata },
        },
        context,
      ),
      files,
    })),
  );
}
