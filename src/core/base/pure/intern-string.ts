// Interns strings that are compared very often, such as the revisions of a large set's pods.

/** Consecutive calls usually pass the same string. */
let latest = '';

/**
 * Returns V8's interned copy of this text, as used for property names. Two such strings are
 * compared by address instead of character by character.
 */
export function internString(text: string): string {
  if (text === latest) return latest;
  [latest = text] = Object.keys({ [text]: true });
  return latest;
}
