// Writes YAML responses as Go's library does. This module is loaded on first use, because its YAML
// library is large.
import { stringify, type Tags } from 'yaml';
import type { StringifyContext } from 'yaml/util';

/** `value` as a YAML document: keys in order, lists not indented, long texts folded. */
export function encodeYaml(value: object): string {
  // Repeat shared values instead of using YAML aliases, as Go does.
  return stringify(value, {
    version: '1.1',
    sortMapEntries: true,
    aliasDuplicateObjects: false,
    indentSeq: false,
    merge: false,
    // Turn off the library's line folding, and use `fold` instead. The library breaks a line before
    // it exceeds the width, whereas Go breaks it afterwards.
    lineWidth: 0,
    customTags(tags) {
      const known = tags.filter(isNoMerge).map(withoutLonePoint);
      return known.map((tag) => asGoText(tag, known));
    },
  });
}

/** Like encodeYaml, but yields to the event loop between list items, because a list can be huge. */
export async function encodeYamlYielding(value: object): Promise<string> {
  const parts: string[] = [];
  for (const [key, member] of Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (!Array.isArray(member) || member.length === 0) {
      parts.push(encodeYaml({ [key]: member as unknown }));
      continue;
    }
    // Write only `key:`, by encoding the key with an empty list and cutting off the ` []`.
    parts.push(`${encodeYaml({ [key]: [] }).slice(0, -' []\n'.length)}\n`);
    for (const item of member) {
      parts.push(encodeYaml([item]));
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
  return parts.join('');
}

const TEXT = 'tag:yaml.org,2002:str';
/** Characters that YAML 1.1 forbids or reads as line breaks, or that Go considers unprintable. */
const FORBIDDEN = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff\u{10000}-\u{10ffff}]/u;
const ESCAPED = new RegExp(String.raw`["\\\0-\x1f]|${FORBIDDEN.source}`, 'gu');
const SHORT_ESCAPES: Readonly<Record<string, string>> = {
  '"': '\\"',
  '\\': '\\\\',
  '\0': '\\0',
  '\x07': '\\a',
  '\b': '\\b',
  '\t': '\\t',
  '\n': '\\n',
  '\v': '\\v',
  '\f': '\\f',
  '\r': '\\r',
  '\x1b': '\\e',
  '\u0085': '\\N',
  '\u2028': '\\L',
  '\u2029': '\\P',
};

function escaped(character: string): string {
  const code = character.codePointAt(0) ?? 0;
  const hex = (length: number) => code.toString(16).toUpperCase().padStart(length, '0');
  const long = code > 0xffff ? `\\U${hex(8)}` : code > 0xff ? `\\u${hex(4)}` : `\\x${hex(2)}`;
  return SHORT_ESCAPES[character] ?? long;
}

/**
 * True for strings that Go quotes instead of using a block scalar, which could lose white space.
 */
function needsQuotes(text: string): boolean {
  if (text.includes('\t')) return true;
  return text.includes('\n') && (text.endsWith(' ') || text.includes(' \n'));
}

/** The data of a Secret needs no quotes, and the library's checks of it take much memory. */
const isLongBase64 = (text: string) =>
  text.length > 1024 && !/[^A-Za-z0-9+/=]/.test(text) && /[G-N]/i.test(text);

/** Go reads `<<` as a merge, and more numbers than YAML 1.1 has, such as `0o755` and `0X1F`. */
function isOtherInGo(text: string): boolean {
  if (text === '<<') return true;
  if (!/^[-+.\d][\w+.-]*$/.test(text)) return false;
  const digits = text.replaceAll('_', '');
  return /^[-+]?(0x[\da-f]+|0o[0-7]+|0b[-+]?[01]+|(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?)$/i.test(digits);
}

/** True for texts that would be read as a number, a date and the like. */
function looksOther(text: string, tags: Tags): boolean {
  return tags.some(
    (tag) =>
      typeof tag !== 'string' && tag.tag !== TEXT && 'test' in tag && tag.test?.test(text) === true,
  );
}

/**
 * Quotes strings as Go does: single quotes for special characters, and double quotes if the string
 * looks like another type or needs escapes.
 */
function asGoText(tag: Tags[number], tags: Tags): Tags[number] {
  if (typeof tag === 'string' || tag.tag !== TEXT || !('stringify' in tag)) return tag;
  const { stringify: write } = tag;
  if (write === undefined) return tag;
  return {
    ...tag,
    stringify(item, context, ...rest) {
      const { value } = item;
      if (typeof value !== 'string') return write(item, context, ...rest);
      if (isLongBase64(value)) return value;
      const writeAs = (type: string) => write(Object.assign(item, { type }), context, ...rest);
      // The library's own double quotes turn a line of one space into a backslash.
      const inDoubleQuotes = () => fold(`"${value.replace(ESCAPED, escaped)}"`, context);
      if (FORBIDDEN.test(value) || needsQuotes(value) || isOtherInGo(value))
        return inDoubleQuotes();
      const usual = write(item, context, ...rest);
      const isOther = value === '' || looksOther(value, tags) || usual.includes('\\');
      const isSingle = (usual.startsWith('"') && !isOther) || /^(---|\.\.\.)/.test(value);
      const written = isSingle ? writeAs('QUOTE_SINGLE') : usual;
      return written.startsWith('"') ? inDoubleQuotes() : fold(written, context);
    },
  } as typeof tag;
}

const LINE_WIDTH = 80;

/**
 * Folds a long single-line string, breaking each line at the first space after the maximum width.
 */
function fold(text: string, context: StringifyContext): string {
  const { indent, indentStep, implicitKey, indentAtStart } = context;
  if (implicitKey === true || text.includes('\n')) return text;
  const start = indentAtStart === undefined ? 0 : indentAtStart + 1 - indentStep.length;
  const lines: string[] = [];
  let from = 0;
  let width = LINE_WIDTH - indent.length - start;
  for (const { index } of text.matchAll(/(?<=[^ ]) (?=[^ ])/g)) {
    const isInside = index > 1 && index < text.length - 2;
    if (index - from <= width || !isInside) continue;
    lines.push(text.slice(from, index));
    from = index + 1;
    width = LINE_WIDTH - indent.length;
  }
  return [...lines, text.slice(from)].join(`\n${indent}`);
}

/** The library would write the text `<<` as the merge key. */
const isNoMerge = (tag: Tags[number]) =>
  typeof tag === 'string' || tag.tag !== 'tag:yaml.org,2002:merge';

const FLOAT = 'tag:yaml.org,2002:float';

/**
 * Stops a lone `.` from being treated as a float. YAML 1.1 reads it as one but Go does not, and it
 * is a very common key in managedFields.
 */
function withoutLonePoint(tag: Tags[number]): Tags[number] {
  if (typeof tag === 'string' || tag.tag !== FLOAT || tag.test?.test('.') !== true) return tag;
  return { ...tag, test: /^[-+]?(?:[0-9][0-9_]*\.[0-9_]*|\.[0-9_]+)$/ } as typeof tag;
}
