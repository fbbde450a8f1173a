// Reads JSON objects that follow each other, as `jq '.items[]'` prints them.
import { stringEnd } from './exact-json.ts';
import type { Json } from './object.ts';
import { JsonSyntaxError, parseJson } from './parse-json.ts';

/**
 * Returns undefined if the text does not begin with a JSON object. YAML's comments may stand
 * between the objects. Throws JsonSyntaxError, with a line, if anything else follows an object.
 */
export function parseJsonSequence(text: string): Json[] | undefined {
  const values: Json[] = [];
  let start = contentStart(text, 0);
  if (text[start] !== '{') return undefined;
  while (start < text.length) {
    const end = objectEnd(text, start);
    try {
      values.push(parseJson(text.slice(start, end)));
    } catch (error) {
      if (!(error instanceof JsonSyntaxError)) throw error;
      if (values.length === 0) return undefined;
      const line = text.slice(0, start).split('\n').length;
      throw new JsonSyntaxError(`json: line ${line}: ${error.message}`);
    }
    start = contentStart(text, end);
  }
  return values;
}

/** Skips white space, comments and YAML's mark for the end of a document. */
export function contentStart(text: string, from: number): number {
  const blank = /\s+|#.*|^\.\.\.$/my;
  let start = (blank.lastIndex = from);
  while (blank.test(text)) start = blank.lastIndex;
  return start;
}

function objectEnd(text: string, start: number): number {
  let depth = 0;
  for (let at = start; at < text.length; at++) {
    if (text[at] === '"') at = stringEnd(text, at) - 1;
    else if (text[at] === '{') depth++;
    else if (text[at] === '}' && --depth === 0) return at + 1;
  }
  return text.length;
}
