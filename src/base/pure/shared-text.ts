// Texts that are compared very often, such as the revision of each pod of a large set.

/** Most texts are asked for many times on end. */
let latest = '';

/**
 * The one string that the JavaScript engine keeps of this text, as it does for names of properties:
 * two such strings are compared by their address, others letter by letter.
 */
export function sharedText(text: string): string {
  if (text === latest) return latest;
  [latest = text] = Object.keys({ [text]: true });
  return latest;
}
