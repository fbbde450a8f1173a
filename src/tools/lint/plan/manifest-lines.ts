// Finds the line at which a field of an object is written. It goes by the indentation, because the
// file may be a template or a patch, and no valid manifest.
import type { ValuePath } from '../../../core/api/meta/decode-context.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { SourceLocation, SourceFile } from './repository/rendered-application.ts';

export interface WrittenField {
  readonly object: KubernetesObject;
  readonly path: ValuePath;
}

/**
 * Returns the file and line at which the field is written. Undefined if none of the documents that
 * may define the object has the field.
 */
export function fieldLocation(
  { object, path }: WrittenField,
  files: readonly SourceFile[],
): SourceLocation | undefined {
  const candidates = files.flatMap(({ path: file, text }) => {
    let nextLine = 1;
    return text.split(/^---(?=\s|$)/m).flatMap((document) => {
      const lines = document.split('\n');
      const firstLine = nextLine;
      nextLine += lines.length - 1;
      const fit = fitOf(document, object);
      const index = fit < 0 ? -1 : indexOfPath(lines, path);
      return index < 0 ? [] : { fit, place: { file, line: firstLine + index } };
    });
  });
  return candidates.toSorted((left, right) => right.fit - left.fit)[0]?.place;
}

/**
 * Scores how well a document matches the object, by the length of the part of its name that the
 * document has. Negative if the document describes another object.
 */
function fitOf(document: string, object: KubernetesObject): number {
  const kinds = Array.from(document.matchAll(/\bkind"?: *["']?(\w+)/g), ([, kind]) => kind);
  if (!kinds.includes(object.kind)) return -1;
  const metadata = document.slice(document.search(/\bmetadata"?:/));
  const [, name = ''] = /[\s{,]"?name"?: *(?:&\S+ +)?["']?([\w.-]*)/.exec(metadata) ?? [];
  return nameOf(object).includes(name) ? name.length : -1;
}

function indexOfPath(lines: readonly string[], path: ValuePath): number {
  const search = (key: string, from: number) =>
    lines.findIndex((line, index) => index >= from && keysIn(line).includes(key));
  const { index, depth } = deepestBlock(lines, path);
  // The remaining keys are searched by name only, because they may be in flow style, and list
  // positions in a patch may differ.
  const found = path
    .slice(depth)
    .filter((key) => typeof key === 'string')
    .reduce((from, key) => (from < 0 ? from : search(key, from)), index);
  return found < 0 ? search(String(path.at(-1)), 0) : found;
}

const keysIn = (line: string): string[] =>
  line.replace(/(^|\s)#.*/, '').match(/(?<![\w./-])[\w./-]+(?=["']? ?:)/g) ?? [];

/**
 * Follows the path through block-style YAML as far as possible. Returns the line that it reaches,
 * and the number of path segments that matched.
 */
function deepestBlock(lines: readonly string[], path: ValuePath) {
  let deepest = { index: 0, depth: 0 };
  let open: { column: number; key: string | number }[] = [];
  for (const [index, line] of lines.entries()) {
    const [, indent = '', dash = '', key] =
      /^( *)(-(?:\s+|$))?(?:["']?([\w./-]+)["']? ?:)?/.exec(line) ?? [];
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
    const leaves = open.findIndex((parent, level) => parent.key !== path[level]);
    const depth = leaves < 0 ? open.length : leaves;
    if (depth > deepest.depth) deepest = { index, depth };
  }
  return deepest;
}
