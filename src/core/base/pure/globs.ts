// The patterns with which Argo CD and helmfile select files, and Velero and `backup` namespaces.
import { RE2JS } from 're2js';

const TOKEN = /\*\*\/|\*\*|\*|\?|\[[!^]?[^\]]+\]|\\?./gs;
const COMPILED = new Map<string, RE2JS | undefined>();

interface Dialect {
  /** A slash is a character like any other, so `**` is the same as `*`. */
  readonly crossesFolders?: boolean;
  /** `{a,b}` means one of them. */
  readonly hasAlternatives?: boolean;
}

function expressionOf(pattern: string, { crossesFolders, hasAlternatives = true }: Dialect) {
  const character = crossesFolders ? '.' : '[^/]';
  const lastBrace = hasAlternatives ? pattern.lastIndexOf('}') : -1;
  let depth = 0;
  return pattern.replaceAll(TOKEN, (token, index: number) => {
    if (token === '**/') return crossesFolders ? '.*/' : '(?:.*/)?';
    if (token === '**') return '.*';
    if (token === '*') return `${character}*`;
    if (token === '?') return character;
    if (/^\[.+\]$/s.test(token)) return token.replace('[!', '[^');
    const opens = token === '{' && index < lastBrace;
    const closes = token === '}' && depth > 0;
    depth += Number(opens) - Number(closes);
    if (opens || closes) return opens ? '(?:' : ')';
    return token === ',' && depth > 0 ? '|' : RE2JS.quote(token.at(-1) ?? '');
  });
}

/** RE2 takes linear time, whatever pattern a pull request has. A malformed one matches nothing. */
export function matchesGlob(path: string, pattern: string, dialect: Dialect = {}) {
  const [literal = ''] = /^[^*?[{\\]*/.exec(pattern) ?? [];
  if (literal === pattern || !path.startsWith(literal)) return path === pattern;
  const expression = expressionOf(pattern, dialect);
  if (!COMPILED.has(expression)) COMPILED.set(expression, compile(expression));
  return COMPILED.get(expression)?.matches(path) === true;
}

function compile(expression: string): RE2JS | undefined {
  try {
    return RE2JS.compile(expression);
  } catch {
    return undefined;
  }
}
