// The patterns with which Argo CD, Flux and helmfile select files.
import { RE2JS } from 're2js';
import { cached } from './fields.ts';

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
  if (!path.startsWith(/^[^*?[{\\]*/.exec(pattern)?.[0] ?? '')) return false;
  const expression = expressionOf(pattern, dialect);
  const compiled = cached(COMPILED, expression, () => {
    try {
      return RE2JS.compile(expression);
    } catch {
      return undefined;
    }
  });
  return compiled?.matches(path) === true;
}

/** `rules` are those of a .gitignore, and `path` starts at its folder. The last match decides. */
export function isIgnored(path: string, rules: string): boolean | undefined {
  const decisive = rules
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
    .findLast((line) => {
      const pattern = line.replace(/^!/, '').replace(/\/$/, '');
      const placed = pattern.includes('/') ? pattern.replace(/^\//, '') : `**/${pattern}`;
      return [placed, `${placed}/**`].some((glob) =>
        matchesGlob(path, glob, { hasAlternatives: false }),
      );
    });
  return decisive === undefined ? undefined : !decisive.startsWith('!');
}
