// Flux's substitution of variables such as `${SIZE:=1Gi}`, which has the forms of the shell.
import type { Json } from '../../../api/meta/object.ts';
import { parseYaml } from '../../../api/meta/parse-yaml.ts';
import { mapTexts } from '../fields.ts';
import { matchesGlob } from '../globs.ts';

/** Undefined for a variable that is not set. `hasDefault` says that the text has a fallback. */
export type Variables = (name: string, hasDefault: boolean) => string | undefined;

/** One level of nesting is what people write: `${CLAIM:=${APP}}`. */
const EXPRESSION = /\$\$|\$\{(#?)(\w+)((?:[^{}]|\{(?:[^{}]|\{[^{}]*\})*\})*)\}/g;
/** Longer values are certificates and the like, from which nobody trims a pattern. */
const TRIMMED_LENGTH_MAX = 1000;

function substituteText(text: string, variables: Variables): string {
  return text.replaceAll(EXPRESSION, (all, length: string, name: string, rest: string) => {
    if (all === '$$') return '$';
    const [, operator = '', operand = ''] =
      /^(:?[-=+?]|:|\/[/#%]?|##?|%%?|\^\^?|,,?)?(.*)$/s.exec(rest) ?? [];
    const value = variables(name, /[-=]$/.test(operator)) ?? '';
    if (length) return `${value.length}`;
    if (operator === '') return operand === '' ? value : all;
    return applied(operator, value, () => substituteText(operand, variables));
  });
}

function applied(operator: string, value: string, operand: () => string): string {
  if (/[-=+?]$/.test(operator)) return value || operand();
  if (/^[,^]/.test(operator)) {
    const count = operator.length === 2 ? value.length : 1;
    const start = value.slice(0, count);
    return (operator[0] === '^' ? start.toUpperCase() : start.toLowerCase()) + value.slice(count);
  }
  if (operator === ':') {
    const [start = 0, length] = operand().split(':').map(Number);
    return value.slice(start).slice(0, length);
  }
  if (!operator.startsWith('/')) return trimmed(operator, value, operand());
  const [old = '', ...others] = operand().split('/');
  const replacement = others.join('/');
  if (operator === '/#')
    return value.startsWith(old) ? replacement + value.slice(old.length) : value;
  if (operator === '/%') {
    return value.endsWith(old) ? value.slice(0, value.length - old.length) + replacement : value;
  }
  return value[operator === '//' ? 'replaceAll' : 'replace'](old, () => replacement);
}

function trimmed(operator: string, value: string, pattern: string): string {
  const lengths = Array.from(
    { length: Math.min(value.length, TRIMMED_LENGTH_MAX) + 1 },
    (_, n) => n,
  );
  const cut = (count: number) => (operator[0] === '#' ? count : value.length - count);
  const parts = (count: number) => {
    const [start, end] = [value.slice(0, cut(count)), value.slice(cut(count))];
    return operator[0] === '#' ? { removed: start, kept: end } : { removed: end, kept: start };
  };
  const matches = (count: number) =>
    matchesGlob(parts(count).removed, pattern, { crossesFolders: true });
  return parts((operator.length === 2 ? lengths.findLast(matches) : lengths.find(matches)) ?? 0)
    .kept;
}

/** A text that YAML writes without quotes. */
const PLAIN = /^(?![-?:,[\]{}#&*!|>'"%@`\s])(?!.*(: | #|[:\s]$))[^\n]*$/;

/**
 * Flux substitutes in the YAML of an object, so `${PORT}` becomes a number even if it had quotes in
 * the file.
 */
export function substituteValue(value: Json, variables: Variables): Json {
  return mapTexts(value, (text, isName) => {
    if (!text.includes('$')) return text;
    const result = substituteText(text, variables);
    if (result === text || isName || !PLAIN.test(text)) return result;
    try {
      return parseYaml(result).value;
    } catch {
      return result;
    }
  });
}
