// Flux's substitution of variables such as `${SIZE:=1Gi}`, which has the forms of the shell.
import { isJsonObject, type Json } from '../../../../core/api/meta/object.ts';
import { parseYaml } from '../../../../core/api/meta/parse-yaml.ts';
import { matchesGlob } from '../../../../core/base/pure/globs.ts';
import { inputError } from '../../render/application-source.ts';
import { jsonValueAt, jsonText, listAt, mappingAt } from '../fields.ts';

/** Undefined for a variable that is not set. `hasDefault` says that the text has a fallback. */
export type Variables = (name: string, hasDefault: boolean) => string | undefined;

/**
 * The longest value from which a pattern can be trimmed. Longer values are certificates and the
 * like, which nobody trims.
 */
const TRIMMED_LENGTH_MAX = 1000;
const QUOTED_LENGTH_MAX = 40;

const NAME = /[\p{L}\p{Nd}_]+/uy;
const OPERATOR = /:[-=+?]|[:=]|\/[/#%]?|##?|%%?|[,^]{1,2}/y;
/**
 * The patterns for the arguments in an expression. Each of them stops at the `${` of a nested
 * expression.
 */
const WORD = /(?:(?!\$\{)[^}])+/y;
const OFFSET = /(?:(?!\$\{)[^:}])+/y;
const SEARCHED = /(?:\$\$|\\[\\/]|(?!\$\{)[^/])+/y;
const REPLACEMENT = /(?:\$\$|(?!\$\{)[^}])+/y;

const isDefault = (operator: string) => /[-=+?]$/.test(operator);
const unescaped = (text: string) => text.replaceAll(/\$(\$)|\\([\\/])/g, '$1$2');
const excerpt = (text: string) => jsonText(text.slice(0, QUOTED_LENGTH_MAX));

/** Flux refuses all that is not in its grammar, such as `${a.b}` or `${list[@]}` in a script. */
function substituteText(text: string, variables: Variables): string {
  let position = 0;
  let start = 0;
  const take = (pattern: RegExp) => {
    pattern.lastIndex = position;
    const found = pattern.exec(text)?.[0];
    position += found?.length ?? 0;
    return found;
  };
  const need = (pattern: RegExp) => {
    const found = take(pattern);
    if (found !== undefined) return found;
    throw inputError(
      `${excerpt(text.slice(start))} is no valid variable; write $\${ for a literal \${`,
    );
  };
  const argument = (pattern: RegExp, read = (found: string) => found) =>
    take(/\$\{/y) ? expression() : read(need(pattern));
  const argumentsOf = (operator: string): string[] => {
    const found: string[] = [];
    if (isDefault(operator)) while (text[position] !== '}') found.push(argument(WORD));
    else if (/^[#%]/.test(operator)) found.push(argument(WORD));
    else if (operator === ':') {
      found.push(argument(OFFSET));
      if (take(/:+/y)) found.push(argument(WORD));
    } else if (operator.startsWith('/')) {
      found.push(argument(SEARCHED, unescaped));
      need(/\/+/y);
      if (text[position] !== '}') found.push(argument(REPLACEMENT, unescaped));
    }
    return found;
  };
  const expression = (): string => {
    const isLength = take(/#/y);
    const name = need(NAME);
    const operator = isLength ? '' : (take(OPERATOR) ?? '');
    const given = argumentsOf(operator);
    need(/\}/y);
    const value = variables(name, isDefault(operator)) ?? '';
    return isLength ? `${Buffer.byteLength(value)}` : applied(operator, value, given);
  };
  let result = '';
  while (position < text.length) {
    start = position;
    result += take(/\$\{/y) ? expression() : (take(/[^$]+/y) ?? need(/\$\$?/y).slice(-1));
  }
  return result;
}

function applied(operator: string, value: string, given: readonly string[]): string {
  const [first = '', second] = given;
  if (isDefault(operator)) return value || given.join('');
  if (/^[#%]/.test(operator)) return trimmed(operator, value, first);
  if (/^(,+|\^+)$/.test(operator)) {
    const count = operator.length === 2 ? value.length : 1;
    const start = value.slice(0, count);
    return (operator[0] === '^' ? start.toUpperCase() : start.toLowerCase()) + value.slice(count);
  }
  if (operator === ':' && given.every((operand) => /^[-+]?\d+$/.test(operand))) {
    return value.slice(Number(first)).slice(0, Number(second ?? Infinity));
  }
  if (operator === '/' || operator === '//') {
    return value[operator === '/' ? 'replace' : 'replaceAll'](first, () => second ?? '');
  }
  if (second === undefined) return value;
  if (operator === '/#' && value.startsWith(first)) return second + value.slice(first.length);
  const isSuffix = operator === '/%' && value.endsWith(first);
  return isSuffix ? value.slice(0, value.length - first.length) + second : value;
}

function trimmed(operator: string, value: string, pattern: string): string {
  const lengths = Array.from(
    { length: Math.min(value.length, TRIMMED_LENGTH_MAX) },
    (_, n) => n + 1,
  );
  const cut = (count: number) => (operator[0] === '#' ? count : value.length - count);
  const parts = (count: number) => {
    const start = value.slice(0, cut(count));
    const end = value.slice(cut(count));
    return operator[0] === '#' ? { removed: start, kept: end } : { removed: end, kept: start };
  };
  const matches = (count: number) =>
    matchesGlob(parts(count).removed, pattern, { crossesFolders: true });
  return parts((operator.length === 2 ? lengths.findLast(matches) : lengths.find(matches)) ?? 0)
    .kept;
}

/** Matches the strings that Go's YAML library can write only in double quotes. */
const SPECIAL = /[^\n -~\u00a0-\ud7ff\ue000-\ufffd]| \n|\n.* $/;
/** Matches the texts that Go's YAML library writes between single quotes. */
const NOT_PLAIN = /^([,[\]{}#&*!|>'"%@` ]|[-?:] |---|\.\.\.)|: | #|[: ]$/;

/**
 * Parsers for a scalar by its position, because YAML reads a key, a value and a list item
 * differently.
 */
const READERS = {
  key: (yaml: string) => Object.keys(mappingAt(parseYaml(`${yaml}: 0`).value))[0],
  value: (yaml: string) => jsonValueAt(parseYaml(`key: ${yaml}`).value, 'key'),
  item: (yaml: string) => listAt(parseYaml(`- ${yaml}`).value)[0],
};

function substituteScalar(text: string, variables: Variables, place: keyof typeof READERS): Json {
  if (!text.includes('$')) return text;
  const isSpecial = SPECIAL.test(text);
  // A multi-line text is written as a block scalar, in which no character is special.
  if (!isSpecial && text.includes('\n')) return substituteText(text, variables);
  const simple = NOT_PLAIN.test(text) ? `'${text.replaceAll("'", "''")}'` : text;
  const written = isSpecial ? jsonText(text) : simple;
  const result = substituteText(written, variables);
  if (result === written) return text;
  try {
    return READERS[place](result) ?? null;
  } catch {
    // The error quotes the text before substitution, because the result may contain a password.
    throw inputError(`${excerpt(text)} is no valid YAML after its variables are substituted`);
  }
}

/**
 * Flux writes an object as YAML and substitutes in that text. So `${PORT}` becomes a number even if
 * it had quotes in the file, and a value with a quote or a colon can break the YAML.
 */
export function substituteValue(
  value: Json,
  variables: Variables,
  place: 'value' | 'item' = 'value',
): Json {
  if (typeof value === 'string') return substituteScalar(value, variables, place);
  if (Array.isArray(value)) return value.map((item) => substituteValue(item, variables, 'item'));
  if (!isJsonObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [
      substituteScalar(name, variables, 'key'),
      substituteValue(inner, variables),
    ]),
  );
}
