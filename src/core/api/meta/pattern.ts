// Compiles users' regular expressions with RE2, which has Go's syntax and runs in linear time. The
// caller must provide the regex engine first, because the engine is loaded only when the first CRD
// needs it.
import type * as Re2 from 're2js';

type Engine = Pick<typeof Re2, 'RE2JS' | 'RE2JSSyntaxException'>;

let engine: Engine | undefined;

/** Sets the engine, the module `re2js`. */
export function provideRegexEngine(module: Engine): void {
  engine = module;
}

export interface Pattern {
  /** True when the pattern matches anywhere in the text. */
  test(text: string): boolean;
  /** Returns up to `limit` matches, in order. */
  findAll(text: string, limit: number): string[];
}

/** The pattern is invalid; the message is Go's. */
export class PatternError extends Error {
  override name = 'PatternError';
}

const compiled = new Map<string, Pattern>();
const COMPILED_MAX = 1_000;

/** The compiled pattern. Throws PatternError, and Error if the regex engine is not loaded yet. */
export function compilePattern(text: string): Pattern {
  const known = compiled.get(text);
  if (known) return known;
  if (!engine) throw new Error('no engine for regular expressions has been provided');
  const pattern = compile(engine, text);
  if (compiled.size >= COMPILED_MAX) compiled.clear();
  compiled.set(text, pattern);
  return pattern;
}

function compile({ RE2JS, RE2JSSyntaxException }: Engine, text: string): Pattern {
  try {
    const pattern = RE2JS.compile(text);
    return {
      test: (input) => pattern.matcher(input).find(),
      findAll(input, limit) {
        const matcher = pattern.matcher(input);
        const found: string[] = [];
        while (found.length < limit && matcher.find()) found.push(matcher.group() ?? '');
        return found;
      },
    };
  } catch (error) {
    if (error instanceof RE2JSSyntaxException) throw new PatternError(error.message);
    throw error;
  }
}

const COUNT = /\{([0-9]+)(?:,([0-9]*))?\}/y;

/**
 * Estimates the size of the compiled pattern in steps. Repetitions are expanded, so `(ab){1,100}`
 * counts a hundred times.
 */
export function patternSize(text: string): number {
  const groups = [0];
  let last = 0;
  const add = (size: number) => {
    last = size;
    groups.push((groups.pop() ?? 0) + size);
  };
  for (let at = 0; at < text.length; at += 1) {
    const character = text[at];
    if (character === '(') groups.push(0);
    else if (character === ')' && groups.length > 1) add((groups.pop() ?? 0) + 2);
    else if (character === '{') {
      COUNT.lastIndex = at;
      const [whole, least = '0', most = ''] = COUNT.exec(text) ?? ['{'];
      add(last * Math.max(Number(most || least) - 1, 0));
      at += whole.length - 1;
    } else {
      if (character === '\\') at += 1;
      // A character class counts as one step.
      else if (character === '[') at = Math.max(text.indexOf(']', at + 2), at);
      add(1);
    }
  }
  return groups.reduce((sum, size) => sum + size, 0);
}
