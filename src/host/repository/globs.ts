// The patterns with which Argo CD, Flux and helmfile select files.
import { RE2JS } from 're2js';
import { cached } from './fields.ts';

const TOKEN = /\*\*\/|\*\*|\*|\?|\[[!^]?[^\]]+\]|\{[^{}]*\}|\\?./gs;
const COMPILED = new Map<string, RE2JS | undefined>();

function expressionOf(pattern: string, character: string): string {
  return pattern.replaceAll(TOKEN, (token) => {
    if (token === '**/') return '(?:.*/)?';
    if (token === '**') return '.*';
    if (token === '*') return `${character}*`;
    if (token === '?') return character;
    if (/^\[.+\]$/s.test(token)) return token.replace('[!', '[^');
    if (!/^\{.*\}$/s.test(token)) return RE2JS.quote(token.at(-1) ?? '');
    const alternatives = token.slice(1, -1).split(',');
    return `(?:${alternatives.map((one) => expressionOf(one, character)).join('|')})`;
  });
}

/** RE2 takes linear time, whatever pattern a pull request has. A malformed one matches nothing. */
export function matchesGlob(path: string, pattern: string, { crossesFolders = false } = {}) {
  if (!path.startsWith(/^[^*?[{\\]*/.exec(pattern)?.[0] ?? '')) return false;
  const expression = expressionOf(pattern, crossesFolders ? '.' : '[^/]');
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
      return matchesGlob(path, placed) || matchesGlob(path, `${placed}/**`);
    });
  return decisive === undefined ? undefined : !decisive.startsWith('!');
}
