// The generators of an ApplicationSet: each gives a list of parameters for its template.
import { posix } from 'node:path';
import { matches as matchesLabels, selectorFromObject } from '../../../api/meta/labels.ts';
import { isJsonObject, type Json, type JsonObject } from '../../../api/meta/object.ts';
import { inputError } from '../../application/application-source.ts';
import type { Scope } from '../application.ts';
import { at, jsonText, mappingAt, mappingsAt, merged, textAt, textsAt } from '../fields.ts';
import type { FileTree } from '../git/file-tree.ts';
import { matchesGlob } from '../globs.ts';
import { documentsIn } from '../manifest-index.ts';
import { dataOf } from '../unknown-values.ts';

export interface Generated {
  readonly parameters: JsonObject;
  /** From which the parameters were read. */
  readonly files: readonly string[];
}

export interface GeneratorContext {
  readonly scope: Scope;
  /** Fills the templates in a value, once for each set of parameters. */
  readonly fill: (template: Json, parameters: readonly JsonObject[]) => Promise<Json[]>;
  readonly isGoTemplate: boolean;
  /** Receives the reason why Argo CD may generate more applications than these. */
  readonly onIncomplete: (reason: string) => void;
}

type Generator = (fields: JsonObject, context: GeneratorContext) => Promise<Generated[]>;

/** Far more than one Argo CD can manage. */
const APPLICATIONS_MAX = 20_000;

const GENERATORS: Readonly<Record<string, Generator>> = { list, git, matrix, merge, clusters };

export async function generate(generator: JsonObject, context: GeneratorContext) {
  const name = Object.keys(generator).find((one) => one !== 'selector') ?? '';
  const run = Object.hasOwn(GENERATORS, name) ? GENERATORS[name] : undefined;
  if (!run) throw inputError(`only Argo CD knows what its generator ${name} generates`);
  const fields = mappingAt(generator, name);
  const generated = await run(fields, context);
  const values =
    fields['values'] &&
    (await context.fill(
      fields['values'],
      generated.map((one) => one.parameters),
    ));
  return generated
    .map((one, index) =>
      values ? { ...one, parameters: { ...one.parameters, values: values[index] ?? {} } } : one,
    )
    .filter(({ parameters }) => selects(generator['selector'], flattened(parameters)));
}

const selects = (selector: Json | undefined, labels: Record<string, string>) =>
  !isJsonObject(selector) || matchesLabels(selectorFromObject(selector), labels);

/** As templates without `goTemplate` name them: `cluster.address`. */
export function flattened(value: Json, prefix = ''): Record<string, string> {
  if (typeof value !== 'object' || value === null) return { [prefix]: textAt(value) ?? '' };
  const inner = Object.entries(value).map(([name, one]) =>
    flattened(one, prefix ? `${prefix}.${name}` : name),
  );
  return Object.fromEntries(inner.flatMap((one) => Object.entries(one)));
}

function list(fields: JsonObject): Promise<Generated[]> {
  const written = documentsIn(textAt(fields, 'elementsYaml') ?? '', 'elementsYaml').flat();
  const elements = [...mappingsAt(fields, 'elements'), ...written.filter(isJsonObject)];
  return Promise.resolve(elements.map((parameters) => ({ parameters, files: [] })));
}

const normalized = (name: string) =>
  name
    .toLowerCase()
    .replaceAll(/[^a-z\d.-]/g, '-')
    .replaceAll(/^[-.]+|[-.]+$/g, '');

async function git(fields: JsonObject, { scope, isGoTemplate }: GeneratorContext) {
  const entries = [...mappingsAt(fields, 'directories'), ...mappingsAt(fields, 'files')];
  const patterns = (isExcluded: boolean) =>
    entries
      .filter((one) => (one['exclude'] === true) === isExcluded)
      .map((one) => textAt(one, 'path') ?? '');
  const ofFiles = mappingsAt(fields, 'directories').length === 0;
  const selected = (tree: FileTree) => {
    const matches = (path: string, pattern: string) =>
      // Files are matched as by `git ls-files`, and folders one level for each part.
      ofFiles
        ? matchesGlob(path, pattern, { crossesFolders: true })
        : matchesGlob(path, pattern.replaceAll('**', '*'));
    return (ofFiles ? [...tree.entries.keys()].sort() : foldersOf(tree, '.'))
      .filter((path) => patterns(false).some((pattern) => matches(path, pattern)))
      .filter((path) => !patterns(true).some((pattern) => matches(path, pattern)));
  };
  const fixed = (patterns(false)[0] ?? '').replace(/(^|\/)[^/]*[*?[{].*$/, '');
  const path = selected(scope.tree)[0] ?? (fixed || '.');
  const tree = await scope.treeOf({
    url: textAt(fields, 'repoURL'),
    revision: textAt(fields, 'revision'),
    path,
  });
  const prefix = textAt(fields, 'pathParamPrefix');
  return selected(tree).flatMap((found): Generated[] => {
    const own = pathParameters(
      ofFiles ? posix.dirname(found) : found,
      ofFiles ? found : undefined,
      isGoTemplate,
    );
    const contents: Json[] = ofFiles
      ? [documentsIn(tree.text(found), found).find(Boolean) ?? {}].flat()
      : [{}];
    return contents.filter(isJsonObject).map((content) => ({
      parameters: { ...content, ...(prefix === undefined ? own : { [prefix]: own }) },
      files: ofFiles && tree === scope.tree ? [found] : [],
    }));
  });
}

const foldersOf = (tree: FileTree, folder: string): string[] =>
  tree
    .list(folder)
    .filter((one) => !tree.entries.has(one) && !posix.basename(one).startsWith('.'))
    .flatMap((one) => [one, ...foldersOf(tree, one)]);

function pathParameters(
  folder: string,
  file: string | undefined,
  isGoTemplate: boolean,
): JsonObject {
  const [basename, filename] = [posix.basename(folder), file && posix.basename(file)];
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

async function matrix(fields: JsonObject, context: GeneratorContext) {
  const [first = {}, second = {}] = mappingsAt(fields, 'generators');
  const combined: Generated[] = [];
  const outer = await generate(first, context);
  // The second may use the parameters of the first, but its `values` also use its own.
  const [name = ''] = Object.keys(second).filter((one) => one !== 'selector');
  const { values, ...rest } = mappingAt(second, name);
  const filled = await context.fill(
    { ...second, [name]: rest },
    outer.map((one) => one.parameters),
  );
  for (const [index, left] of outer.entries()) {
    const inner = await generate(mappingAt(filled[index]), context);
    const both = inner.map((right) => merged(right.parameters, left.parameters));
    const own = values ? await context.fill(values, both) : [];
    for (const [place, parameters] of both.entries()) {
      const files = [...left.files, ...(inner[place]?.files ?? [])];
      combined.push({
        parameters: merged(values ? { values: own[place] ?? {} } : {}, parameters),
        files,
      });
    }
    if (combined.length > APPLICATIONS_MAX)
      throw inputError(`it generates more than ${APPLICATIONS_MAX} applications`);
  }
  return combined;
}

async function merge(fields: JsonObject, context: GeneratorContext) {
  const keyOf = ({ parameters }: Generated) =>
    jsonText(textsAt(fields, 'mergeKeys').map((key) => flattened(parameters)[key]));
  const [base = [], ...others] = await Promise.all(
    mappingsAt(fields, 'generators').map((one) => generate(one, context)),
  );
  return base.map((one) => {
    const all = [one, ...others.flat().filter((other) => keyOf(other) === keyOf(one))];
    return {
      parameters: merged(...all.map(({ parameters }) => parameters)),
      files: all.flatMap(({ files }) => files),
    };
  });
}

/** The clusters whose Secrets are in the repository, and the one on which Argo CD runs. */
function clusters(fields: JsonObject, { scope, onIncomplete }: GeneratorContext) {
  onIncomplete('only Argo CD knows all clusters for which it generates applications');
  const listed = scope.index
    .objectsOfKind('Secret')
    .filter(([, one]) => one.metadata.labels?.['argocd.argoproj.io/secret-type'] === 'cluster')
    .map(([file, one]) => {
      const { name = '', server = '' } = Object.fromEntries(dataOf(one));
      return { name, server, metadata: mappingAt(one, 'metadata'), files: [file] };
    })
    .filter(({ metadata }) => selects(fields['selector'], flattened(at(metadata, 'labels') ?? {})));
  const own = {
    name: 'in-cluster',
    server: 'https://kubernetes.default.svc',
    metadata: {},
    files: [],
  };
  return Promise.resolve(
    (listed.length > 0 ? listed : [own]).map(({ files, metadata, ...cluster }) => ({
      parameters: {
        ...cluster,
        nameNormalized: normalized(cluster.name),
        metadata: { labels: {}, annotations: {}, ...metadata },
      },
      files,
    })),
  );
}
