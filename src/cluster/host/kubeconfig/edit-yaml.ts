// Edits Ordinal's entries in the text of a kubeconfig, and preserves all other comments, order,
// quotes and whitespace. Each edit is checked against the result of cluster-entry.ts before it is
// written.
import { isDeepStrictEqual } from 'node:util';
import { parseDocument } from 'yaml';
import { isJsonObject } from '../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { yamlFault } from '../../../core/client/connection/yaml-fault.ts';
import {
  kubeconfigItemFor,
  KUBECONFIG_LISTS,
  withEntry,
  withoutEntry,
  type ClusterEntry,
  type Kubeconfig,
} from './cluster-entry.ts';
import { splice, YamlText, type Splice } from './yaml-text.ts';

/** A kubeconfig's text and its parsed content. */
export interface ParsedKubeconfig {
  readonly text: string;
  readonly config: Kubeconfig;
}

/** Throws OrdinalError `ORD_KUBECONFIG`. */
export function parseKubeconfig(text: string, path: string): ParsedKubeconfig {
  const document = parseDocument(text);
  const [error] = document.errors;
  if (error) {
    const line = error.linePos?.[0].line ?? 1;
    throw unusable(path, `is not valid YAML in line ${line}: ${yamlFault(error)}`);
  }
  const config: unknown = document.toJS() ?? {};
  if (!isJsonObject(config)) throw unusable(path, 'is not a kubeconfig');
  const isUsable = KUBECONFIG_LISTS.every(([list]) => isListOfNames(config[list]));
  if (!isUsable) throw unusable(path, 'is not a kubeconfig');
  return { text, config };
}

function isListOfNames(list: unknown): boolean {
  if (list === undefined || list === null) return true;
  return Array.isArray(list) && list.every(isJsonObject);
}

function unusable(path: string, problem: string): OrdinalError {
  const action = 'the file was not changed; repair it, or specify another file with --kubeconfig';
  return new OrdinalError('ORD_KUBECONFIG', `${path} ${problem}`, { action });
}

interface EditOptions {
  /** Named in errors. */
  readonly path: string;
}

/** Returns the text with the entry added, replacing any entry of the same name. */
export function addEntry(
  parsed: ParsedKubeconfig,
  entry: ClusterEntry,
  { mayBeCurrent, path }: EditOptions & { readonly mayBeCurrent: boolean },
): string {
  const { config } = parsed;
  const wanted = withEntry(config, entry, mayBeCurrent);
  const isNewCurrent = wanted['current-context'] !== config['current-context'];
  // Existing lists are edited first, so that an item appended at the end of the file precedes new
  // lists.
  const lists = KUBECONFIG_LISTS.map(([list]) => list).toSorted(
    (a, b) => Number(!(a in config)) - Number(!(b in config)),
  );
  return edit(parsed, { wanted, path }, (text) => [
    ...lists.flatMap((list) => text.setItem(list, kubeconfigItemFor(config, list, entry))),
    ...(isNewCurrent ? text.setCurrent(entry.name) : []),
  ]);
}

/** The text without the items of `name`. */
export function removeEntry(parsed: ParsedKubeconfig, name: string, { path }: EditOptions): string {
  const wanted = withoutEntry(parsed.config, name);
  const isCurrent = parsed.config['current-context'] === name;
  return edit(parsed, { wanted, path }, (text) => [
    ...KUBECONFIG_LISTS.flatMap(([list]) => text.removeItem(list, name)),
    ...(isCurrent ? text.setCurrent('') : []),
  ]);
}

function edit(
  { text, config }: ParsedKubeconfig,
  { wanted, path }: EditOptions & { readonly wanted: Kubeconfig },
  splicesOf: (text: YamlText) => readonly Splice[],
): string {
  if (isDeepStrictEqual(wanted, config)) return text;
  const isJson = text.trimStart().startsWith('{');
  const changed = isJson ? asJson(text, wanted) : splice(text, splicesOf(new YamlText(text)));
  if (changed !== undefined && says(changed, wanted)) return changed;
  throw unusable(path, 'uses YAML syntax that Ordinal cannot edit safely');
}

function says(text: string, wanted: Kubeconfig): boolean {
  const document = parseDocument(text);
  return document.errors.length === 0 && isDeepStrictEqual(document.toJS(), wanted);
}

/** Returns undefined if the text is not valid JSON. */
function asJson(text: string, value: Kubeconfig): string | undefined {
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  const indentation = /^\{\s*?\n([ \t]+)/.exec(text)?.[1];
  return JSON.stringify(value, undefined, indentation) + (/\s*$/.exec(text)?.[0] ?? '');
}
