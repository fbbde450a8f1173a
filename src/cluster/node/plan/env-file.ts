// The file that `fileKeyRef` points to: `NAME='value'` lines as a POSIX shell reads them.

/**
 * Matches one entry, a comment or an empty line. Values are in single quotes and may span lines.
 * `NAME=` followed by a blank has an empty value.
 */
const ENTRY =
  /[ \t]*(?:(?:#.*)?|([^\s=#](?:[^=\n]*[^\s=])?)=(?:'([^']*)'(?:[ \t]+#.*|[ \t]*)|[ \t]+(?:#.*)?))(?:\n|$)/y;

/**
 * Returns the value of `key`, or undefined if the file lacks it. Throws Error for a malformed line
 * that precedes the key.
 */
export function envFileValue(text: string, key: string): string | undefined {
  const plain = text.replaceAll('\r\n', '\n');
  let at = 0;
  while (at < plain.length) {
    ENTRY.lastIndex = at;
    const found = ENTRY.exec(plain);
    if (found === null) {
      const line = plain.slice(0, at).split('\n').length;
      throw new Error(`invalid environment variable format at line ${line}: want NAME='value'`);
    }
    const [, name, value = ''] = found;
    if (name === key) return value;
    at = ENTRY.lastIndex;
  }
  return undefined;
}
