// Finds the line at which an object or a field is written. It goes by the text and its indentation,
// because the file may be a template or a patch, and no valid manifest.
import type { ValuePath } from '../../../core/api/meta/decode-context.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { numberedDocuments } from '../../../core/api/meta/yaml-documents.ts';
import { append } from '../../../core/base/pure/lists.ts';
import type { SourceLocation, SourceFile } from './repository/rendered-application.ts';

/** A document, or an item of a List. `line` is that of its kind. */
export interface WrittenObject extends SourceLocation {
  /** These three are empty if they are not written. The names may have variables. */
  readonly kind: string;
  readonly name: string;
  readonly namespace: string;
  readonly text: string;
  readonly lines: readonly [first: number, last: number];
}

export interface WrittenField {
  readonly object: KubernetesObject;
  readonly path: ValuePath;
}

const KIND = [/^(?:\{.{0,80}?)?"?kind"?: *["']?(\w+)/m, /^ +"?kind"?: *["']?(\w+)/m];
const VARIABLE = /\$\{.*?\}|\{\{.*?\}\}|^\*\w+$/;
const valueAt = (key: string) =>
  new RegExp(
    String.raw`(?:^|[{,])[ \t]*"?${key}"?: *(?:&\S+ +)?((?:\$\{.*?\}|\{\{.*?\}\}|[^,}#\n])*)`,
    'm',
  );
const [NAME, NAMESPACE] = [valueAt('name'), valueAt('namespace')];

export function writtenObjectsIn({ path: file, text: whole }: SourceFile): WrittenObject[] {
  return numberedDocuments(whole)
    .flatMap(itemsOf)
    .map(({ text, line }) => {
      const kind = KIND[0]!.exec(text) ?? KIND[1]!.exec(text);
      const linesUpTo = (end?: number) => line + text.slice(0, end).split('\n').length - 1;
      const metadata = text.slice(text.search(/\bmetadata"?:/));
      const [name = '', namespace = ''] = [NAME, NAMESPACE].map((pattern) =>
        pattern.exec(metadata)?.[1]?.replaceAll(/["']/g, '').trim(),
      );
      const place = {
        file,
        line: linesUpTo(kind?.index ?? 0),
        lines: [line, linesUpTo()] as const,
      };
      return { ...place, kind: kind?.[1] ?? '', name, namespace, text };
    });
}

/** The items of a List, without their indentation, or else the document itself. */
function itemsOf(document: { text: string; line: number }) {
  if (!/^\s*"?kind"?: *["']?\w*List\b/m.test(document.text)) return [document];
  const lines = document.text.split('\n');
  const paths = pathsOf(lines);
  const items = new Map<unknown, number[]>();
  for (const [index, [key, position]] of paths.entries())
    if (key === 'items' && typeof position === 'number') append(items, position, index);
  if (items.size === 0) return [document];
  return [...items.values()].map((indexes) => {
    const indent = /^ *(- *)?/.exec(lines[indexes[0]!]!)![0].length;
    const text = indexes.map((index) => lines[index]!.slice(indent)).join('\n');
    return { text, line: document.line + indexes[0]! };
  });
}

/** The best match first. kustomize may add to a name, and set another namespace. */
function byFit(object: KubernetesObject, written: readonly WrittenObject[]): WrittenObject[] {
  const namespace = namespaceOf(object);
  const scored = written.flatMap((one) => {
    const literals = one.name.split(VARIABLE);
    if (!literals.every((part) => nameOf(object).includes(part))) return [];
    // Several folders may have an object of that name, each for its own namespace.
    const isInFolder = one.file
      .split('/')
      .slice(0, -1)
      .some((folder) => namespace.includes(folder));
    const nearness = one.namespace === namespace ? 0.5 : isInFolder ? 0.25 : 0;
    return { one, score: literals.join('').length + nearness };
  });
  return scored.toSorted((left, right) => right.score - left.score).map(({ one }) => one);
}

export const objectLocation = (
  object: KubernetesObject,
  written: readonly WrittenObject[],
): WrittenObject | undefined =>
  byFit(
    object,
    written.filter(({ kind }) => kind === object.kind),
  )[0];

/** Undefined if none of the documents that may define or patch the object has the field. */
export function fieldLocation(
  { object, path }: WrittenField,
  written: readonly WrittenObject[],
): SourceLocation | undefined {
  const namesKind = ({ text }: WrittenObject) =>
    [...text.matchAll(/\bkind"?: *["']?(\w+)/g)].some(([, kind]) => kind === object.kind);
  for (const { file, text, lines } of byFit(object, written.filter(namesKind))) {
    const index = indexOfPath(text.split('\n'), path);
    if (index >= 0) return { file, line: lines[0] + index };
  }
  return undefined;
}

function indexOfPath(lines: readonly string[], path: ValuePath): number {
  const search = (key: string, from: number) =>
    lines.findIndex((line, index) => index >= from && keysIn(line).includes(key));
  let deepest = {
    index: Math.max(
      lines.findIndex((line) => /^\s*[^\s#]/.test(line)),
      0,
    ),
    depth: 0,
  };
  for (const [index, open] of pathsOf(lines).entries()) {
    const leaves = open.findIndex((key, level) => key !== path[level]);
    const depth = leaves < 0 ? open.length : leaves;
    if (depth > deepest.depth) deepest = { index, depth };
  }
  // The remaining keys are searched by name only, because they may be in flow style, and list
  // positions in a patch may differ.
  const found = path
    .slice(deepest.depth)
    .filter((key) => typeof key === 'string')
    .reduce((from, key) => (from < 0 ? from : search(key, from)), deepest.index);
  return found < 0 ? search(String(path.at(-1)), 0) : found;
}

const keysIn = (line: string): string[] =>
  line.replace(/(^|\s)#.*/, '').match(/(?<![\w./-])[\w./-]+(?=["']? ?:)/g) ?? [];

/** The path to each line of block-style YAML or of indented JSON. */
function pathsOf(lines: readonly string[]): ValuePath[] {
  let open: { column: number; key: string | number }[] = [];
  return lines.map((line) => {
    const [, indent = '', dash = '', key] =
      /^([ \t]*)(-(?:\s+|$)|(?<=\s)\{\s*$)?(?:["']?([\w./-]+)["']? ?:)?/.exec(line) ?? [];
    if (dash !== '') {
      // A list item may have the same indentation as its parent key, so it counts as half a column
      // deeper.
      const column = indent.length + 0.5;
      const position = Number(open.find((parent) => parent.column === column)?.key ?? -1) + 1;
      open = [...open.filter((parent) => parent.column < column), { column, key: position }];
    }
    if (key !== undefined) {
      const column = indent.length + dash.length;
      open = [...open.filter((parent) => parent.column < column), { column, key }];
    }
    return open.map((parent) => parent.key);
  });
}
