// Reads a helmfile for one environment: its parts, its bases, its values and the helmfiles in it.
import { posix } from 'node:path';
import { isJsonObject, type Json, type JsonObject } from '../../../../core/api/meta/object.ts';
import { matchesGlob } from '../../../../core/base/pure/globs.ts';
import { inputError } from '../../render/application-source.ts';
import {
  jsonValueAt,
  listAt,
  mappingAt,
  mappingsAt,
  mapTexts,
  mergeHelmValues,
  textAt,
  textsAt,
} from '../fields.ts';
import { pathFrom } from '../git/file-tree.ts';
import { readMapping } from '../render/assemble-chart.ts';
import { plainValues } from '../render/helm-release.ts';
import { evaluateHelmfileTemplate } from '../render/helmfile-templates.ts';
import type { Revision } from '../revision.ts';
import { placeholderFor } from '../unknown-values.ts';

export interface HelmfileReadContext {
  readonly revision: Revision;
  readonly environment: string;
  /** These receive the files that were read, and the environments that they define. */
  readonly files: Set<string>;
  readonly environments: Set<string>;
}

export interface HelmfileState {
  readonly file: string;
  readonly content: JsonObject;
  readonly values: JsonObject;
}

/** Real helmfiles nest two or three deep. */
const DEPTH_MAX = 8;
const LISTS = ['releases', 'repositories', 'helmfiles', 'values'];
/**
 * Matches the sections that helmfile before version 1 read first, even if they were in the same
 * part of the file as the rest.
 */
const HEAD = /^(bases|environments|values):.*\n(?:(?:[ \t#-].*)?\r?\n)*/gm;

export const contextOf = (
  values: JsonObject,
  { environment }: HelmfileReadContext,
): JsonObject => ({
  Environment: { Name: environment, Values: values, KubeContext: '' },
  Values: values,
  StateValues: values,
  Namespace: '',
  KubeContext: '',
});

/** The state of the file, and those of all helmfiles that it includes. */
export async function readStates(
  file: string,
  reading: HelmfileReadContext,
  { overrides = {}, depth = 0 }: { overrides?: JsonObject; depth?: number } = {},
): Promise<HelmfileState[]> {
  const empty = { file, content: {}, values: overrides };
  const state = await withFile(empty, file, { ...reading, overrides, depth });
  const environments = Object.keys(mappingAt(state.content, 'environments'));
  const { environment } = reading;
  if (environments.length > 0 && environment !== 'default' && !environments.includes(environment))
    return [];
  const inner = listAt(state.content, 'helmfiles').map(async (entry) => {
    const given = await readValues(listAt(entry, 'values'), {
      state,
      reading,
      context: contextOf(state.values, reading),
    });
    const files = filesAt(textAt(entry, 'path') ?? textAt(entry) ?? '', state, reading);
    const next = { overrides: mergeHelmValues(...given), depth: depth + 1 };
    return (await Promise.all(files.map((one) => readStates(one, reading, next)))).flat();
  });
  return [state, ...(await Promise.all(inner)).flat()];
}

type Layering = HelmfileReadContext & { readonly overrides: JsonObject; readonly depth: number };

async function withFile(first: HelmfileState, file: string, layering: Layering) {
  const { revision, files } = layering;
  if (layering.depth > DEPTH_MAX) throw inputError(`${file} includes itself`);
  files.add(file);
  let state = first;
  for (const part of revision.tree.text(file).split(/^---\r?\n/m)) {
    const read = async (text: string, { values }: HelmfileState) => {
      const template = { text, file: state.file, context: contextOf(values, layering) };
      return readMapping(file, await evaluateHelmfileTemplate(template, revision));
    };
    const head = part.includes('{{') ? (`${part}\n`.match(HEAD)?.join('') ?? '') : '';
    const before = state;
    const early = await read(head, before)
      .then((object) => withPart(before, object, layering))
      .catch(() => before);
    const content = await read(part, early).catch((error: unknown) => {
      // Since helmfile 1, a file without `.gotmpl` is plain YAML in which only the fields of
      // releases are templates.
      if (file.endsWith('.gotmpl') || !part.includes('.Release.') || part.includes('{{`'))
        throw error;
      return readMapping(file, part);
    });
    state = await withPart(state, content, layering);
  }
  return state;
}

async function withPart(
  first: HelmfileState,
  part: JsonObject,
  layering: Layering,
): Promise<HelmfileState> {
  let state = first;
  for (const base of textsAt(part, 'bases')) {
    for (const file of filesAt(base, state, layering)) {
      state = await withFile(state, file, { ...layering, depth: layering.depth + 1 });
    }
  }
  const lists = LISTS.map((name) => [
    name,
    [...listAt(state.content, name), ...listAt(part, name)],
  ]);
  const content = {
    ...mergeHelmValues(state.content, part),
    ...Object.fromEntries(lists),
  } as JsonObject;
  for (const name of Object.keys(mappingAt(part, 'environments'))) layering.environments.add(name);
  const own = mappingAt(part, 'environments', layering.environment);
  const entries = [...listAt(part, 'values'), ...listAt(own, 'values'), ...listAt(own, 'secrets')];
  const context = contextOf(state.values, layering);
  const isOptional = (textAt(own, 'missingFileHandler') ?? 'Error') !== 'Error';
  const layers = await readValues(entries, { state, reading: layering, context, isOptional });
  // The top-level `values` are defaults, which an environment of an earlier part overrides.
  const count = Object.keys(own).length === 0 ? layers.length : 0;
  const values = mergeHelmValues(
    ...layers.slice(0, count),
    state.values,
    ...layers.slice(count),
    layering.overrides,
  );
  return { file: state.file, content, values };
}

function filesAt(
  pattern: string,
  state: HelmfileState,
  { revision: { tree } }: HelmfileReadContext,
): string[] {
  if (/:\/\/|::/.test(pattern))
    throw inputError(`${state.file} refers to a remote file, which is not read`);
  const path = pathFrom(posix.dirname(state.file), pattern);
  if (!/[*?[]/.test(path)) return [path];
  return [...tree.entries.keys()].filter((key) => matchesGlob(key, path)).sort();
}

interface ValuesReading {
  readonly state: HelmfileState;
  readonly reading: HelmfileReadContext;
  readonly context: JsonObject;
  readonly isOptional?: boolean;
}

export const valuesFilesOf = (
  entries: readonly Json[],
  state: HelmfileState,
  reading: HelmfileReadContext,
) =>
  entries.flatMap((entry) =>
    typeof entry === 'string' && !/:\/\/|::/.test(entry) ? filesAt(entry, state, reading) : [],
  );

/** Each entry is a mapping, or names files. Those that end with .gotmpl are templates. */
export async function readValues(
  entries: readonly Json[],
  { state, reading, context, isOptional }: ValuesReading,
) {
  const { tree, workspace } = reading.revision;
  const read = async (file: string) => {
    reading.files.add(file);
    if (isOptional && !tree.isFile(file)) return {};
    const text = plainValues(tree.text(file), file, workspace);
    if (!file.endsWith('.gotmpl')) return readMapping(file, text);
    return readMapping(
      file,
      await evaluateHelmfileTemplate({ text, file, context }, reading.revision),
    );
  };
  const layers = await Promise.all(
    entries.flatMap((entry) =>
      isJsonObject(entry)
        ? [Promise.resolve(entry)]
        : filesAt(textAt(entry) ?? '', state, reading).map(read),
    ),
  );
  const hidden = (text: string) =>
    text.replaceAll(/\b(?:secret)?ref\+\w+:\/\/[^+\s]*\+?/g, (ref) =>
      placeholderFor(`the value of ${ref.replace(/[#?].*/, '')}`, ref, workspace),
    );
  return layers.map((layer) => mapTexts(layer, hidden) as JsonObject);
}

/** With the fields that each release inherits from `templates`. */
export function releasesOf({ content }: HelmfileState): JsonObject[] {
  const complete = (release: JsonObject, depth: number): JsonObject => {
    const inherited = (depth > DEPTH_MAX ? [] : mappingsAt(release, 'inherit')).map((entry) => {
      const template = complete(
        mappingAt(content, 'templates', textAt(entry, 'template') ?? ''),
        depth + 1,
      );
      return Object.fromEntries(
        Object.entries(template).filter(([name]) => !textsAt(entry, 'except').includes(name)),
      );
    });
    const all = [...inherited, release];
    const lists = ['values', 'valuesTemplate', 'secrets', 'set', 'setTemplate']
      .filter((name) => all.some((object) => jsonValueAt(object, name)))
      .map((name) => [name, all.flatMap((object) => listAt(object, name))]);
    return { ...mergeHelmValues(...all), ...Object.fromEntries(lists) } as JsonObject;
  };
  return mappingsAt(content, 'releases').map((release) => complete(release, 0));
}
