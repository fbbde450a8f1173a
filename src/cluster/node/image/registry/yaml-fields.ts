// Reads a small YAML settings file field by field, and reports errors with their line numbers.
import { LineCounter, parseDocument, type Document } from 'yaml';
import { isJsonObject } from '../../../../core/api/meta/object.ts';
import { yamlFault } from '../../../../core/client/connection/yaml-fault.ts';

/** Names from the top of the file to a field. */
export type FieldPath = readonly string[];

export interface YamlFields {
  /** The members of a map. Empty if the map is empty or absent. */
  members(path: FieldPath): ReadonlyMap<string, FieldPath>;
  /**
   * The field's text as written, so `0123` stays `0123`. Undefined if the field is absent or empty.
   */
  text(path: FieldPath): string | undefined;
  flag(path: FieldPath): boolean;
  /** A single text counts as a list of one. */
  texts(path: FieldPath): readonly string[];
  /** `line 7: configs."host:5000".auth: …` */
  describe(path: FieldPath, message: string): string;
}

/**
 * The file is invalid. The message names the line and the field, but never includes their contents.
 */
export class FieldError extends Error {
  override name = 'FieldError';
}

const YES = /^(true|yes|y|on)$/i;
const NO = /^(false|no|n|off|)$/i;
/** YAML's spellings of null. */
const NOTHING = ['', '~', 'null'];

/** Throws FieldError if the text is not YAML. */
export function parseYamlFields(content: string): YamlFields {
  // Normalize line ends. The parser ignores a lone CR, so one comment could swallow the file.
  const text = content.replace(/\r\n?/g, '\n');
  const lines = new LineCounter();
  // All values are texts in this schema: passwords of digits must not become numbers.
  const options = { schema: 'failsafe', merge: true, logLevel: 'silent' } as const;
  const document = parseDocument(text, { ...options, lineCounter: lines, prettyErrors: false });
  refuseErrors(document, { text, lines });
  const root = toValue(document);

  const find = (path: FieldPath) =>
    path.reduce<unknown>((at, name) => {
      return isJsonObject(at) && Object.hasOwn(at, name) ? at[name] : undefined;
    }, root);

  const describe = (path: FieldPath, message: string) => {
    const node = document.getIn(path, true) as { range?: readonly number[] } | undefined;
    const offset = node?.range?.[0];
    const line = offset === undefined ? '' : `line ${lines.linePos(offset).line}: `;
    return `${line}${path.map(shownName).join('.') || 'the file'} ${message}`;
  };
  const fail = (path: FieldPath, message: string) => new FieldError(describe(path, message));

  const optionalString = (value: unknown, path: FieldPath) => {
    if (value === undefined || value === '') return undefined;
    if (typeof value !== 'string') throw fail(path, 'must be a string');
    return value;
  };

  return {
    describe,
    members(path) {
      const value = find(path);
      if (value === undefined || NOTHING.includes(value as string)) return new Map();
      if (!isJsonObject(value)) throw fail(path, 'must be a map');
      return new Map(Object.keys(value).map((name) => [name, [...path, name]]));
    },
    text: (path) => optionalString(find(path), path),
    flag(path) {
      const value = optionalString(find(path), path) ?? '';
      if (!YES.test(value) && !NO.test(value)) throw fail(path, 'must be true or false');
      return YES.test(value);
    },
    texts(path) {
      const value = find(path);
      const list: readonly unknown[] = Array.isArray(value) ? value : [value];
      return list.flatMap((item) => optionalString(item, path) ?? []);
    },
  };
}

function refuseErrors(
  { errors, warnings }: Document.Parsed,
  { text, lines }: { text: string; lines: LineCounter },
): void {
  const error = errors[0] ?? warnings[0];
  if (!error) return;
  const star = /^[ \t]*\*[ \t]*:/m.exec(text);
  if (star) {
    const { line } = lines.linePos(star.index);
    throw new FieldError(`line ${line}: * must be written in quotes: "*"`);
  }
  const { line } = lines.linePos(error.pos[0]);
  throw new FieldError(`line ${line}: not valid YAML: ${yamlFault(error)}`);
}

function toValue(document: Document.Parsed): unknown {
  try {
    return document.toJS() ?? {};
  } catch {
    throw new FieldError('not valid YAML: a string that begins with * must be written in quotes');
  }
}

/** Quotes keys such as host names, which contain dots. */
function shownName(name: string): string {
  return /^\w+$/.test(name) ? name : `"${name}"`;
}
